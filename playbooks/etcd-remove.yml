# Removes a member from an etcd cluster for good, for example to go from five members to three.
#
#   quorate run etcd-remove -i inventory/prod.yml -e member=etcd5
#
# member          the member's name, as `quorate etcd status` shows it, or its ID
# etcd_backup_dir where backups are kept: a folder on the control machine (by default beside the runs), or s3://BUCKET/PREFIX
# etcd_unit, and the variables for authentication and TLS: see docs/upgrade.md
#
# The member is removed only if the others are a quorum without it; otherwise the run exits with 3 and nothing is changed. A backup of each
# other member is taken first. If the member is the leader, another one takes over first. Then its etcd is stopped and disabled; its data stays on the host.
#
# If the member's host is gone, leave it out: `--limit '!etcd5'`. Remove the host from the inventory afterwards. More in docs/members.md.

- name: Remove a member
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  tasks:
    - name: Check that the others keep the quorum
      etcd_remove:
        member: "{{ member }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        phase: check
      run_once: true

    - name: Back up, verify and fetch the backup
      etcd_backup:
        unit: "{{ etcd_unit | default('etcd') }}"
        dest: "{{ etcd_backup_dir | default(omit) }}"
        keep: "{{ etcd_backup_keep | default(5) }}"
      when: [etcd_removed.id is not none, inventory_hostname in etcd_removed.serving]

    - name: Remove the member from the cluster
      etcd_remove:
        member: "{{ member }}"
        unit: "{{ etcd_unit | default('etcd') }}"
      run_once: true

    - name: Stop and disable its etcd
      etcd_remove:
        member: "{{ member }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        phase: stop
      when: inventory_hostname == etcd_removed.host

    - name: Update initial-cluster on the other members
      etcd_initial_cluster:
        unit: "{{ etcd_unit | default('etcd') }}"
      when: inventory_hostname in etcd_removed.serving

    - name: Show the endpoints for clients
      debug:
        msg: "clients need these endpoints from now on: {{ etcd_removed.endpoints | join(',') }}"
      run_once: true
