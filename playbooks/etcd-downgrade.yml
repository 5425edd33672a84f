# Downgrades an etcd cluster from 3.7 or 3.6, one member at a time, by etcd's own downgrade.
#
#   quorate run etcd-downgrade -i inventory/prod.yml -e etcd_version=3.6.16 -e etcd_releases=./releases
#
# etcd_version    the release to go to: from 3.7 to 3.6, from 3.6 to 3.5, both in one run, or a lower patch of the same minor. From 3.5 to 3.4 etcd
#                 can only be downgraded by hand (docs/etcd-upgrade.md), and older minors not at all
# etcd_releases   a folder with etcd's release archives and their SHA256SUMS; an etcdctl beside etcd is downgraded too
# accept_downtime `true` for clusters of one or two members, which are down while a member restarts
# etcd_unit, etcd_binary, backups, time limits, rules, authentication and TLS: see docs/upgrade.md
#
# For each step, etcd first converts the data of all members to the lower minor. Then the members are replaced one at a time, the leader
# last, and the step is finished when etcd reports the end of its downgrade. Do not add or promote members in between. Data that only the
# higher release can hold must be deleted first: otherwise etcd refuses, and nothing is changed. To continue an interrupted run, run it again.

- name: Check every host, stage the binaries, back up
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  tasks:
    - name: Gather etcd facts
      etcd_facts:
        unit: "{{ etcd_unit | default('etcd') }}"

    - name: Plan the downgrade path
      etcd_path:
        version: "{{ etcd_version }}"
        downgrade: true
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        binary: "{{ etcd_binary | default(omit) }}"
        binary_sha256: "{{ etcd_binary_sha256 | default(omit) }}"
        rules: "{{ etcd_rules | default(omit) }}"
      run_once: true

    - name: Preflight checks
      etcd_preflight:
        version: "{{ etcd_path[0].to }}"
        downgrade: true
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        binary: "{{ etcd_binary | default(omit) }}"
        binary_sha256: "{{ etcd_binary_sha256 | default(omit) }}"
        rules: "{{ etcd_rules | default(omit) }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"

    - name: Stage the binaries
      etcd_stage:
        version: "{{ item.to }}"
        downgrade: true
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        binary: "{{ etcd_binary | default(omit) }}"
        binary_sha256: "{{ etcd_binary_sha256 | default(omit) }}"
      loop: "{{ etcd_path }}"
      loop_control:
        label: "{{ item.to }}"

    - name: Back up, verify and fetch the backup
      etcd_backup:
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        dest: "{{ etcd_backup_dir | default(omit) }}"
        keep: "{{ etcd_backup_keep | default(5) }}"
      when: etcd_roll.cluster_needed or etcd_path | length > 1

- name: Roll the members
  hosts: etcd
  become: true
  rolling:
    guard: etcd
    order: leader_last
    rounds: "{{ etcd_path }}"
  tasks:
    - name: Start etcd's own downgrade
      etcd_downgrade:
        version: "{{ rolling_round.to }}"
        unit: "{{ etcd_unit | default('etcd') }}"
      when: rolling_first

    - name: Stop, swap, start, catch up
      etcd_member:
        version: "{{ rolling_round.to }}"
        from: "{{ rolling_round.from }}"
        downgrade: true
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        binary: "{{ etcd_binary | default(omit) }}"
        binary_sha256: "{{ etcd_binary_sha256 | default(omit) }}"
        rules: "{{ etcd_rules | default(omit) }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        start_timeout: "{{ etcd_start_timeout | default(omit) }}"
        catch_up_timeout: "{{ etcd_catch_up_timeout | default(omit) }}"

    - name: Wait until etcd has finished its downgrade
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
        cluster_version: "{{ rolling_round.to }}"
        downgrade: true
      when: rolling_last
