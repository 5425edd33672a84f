# Adds a host to an etcd cluster as a new member.
#
#   quorate run etcd-add -i inventory/prod.yml -e host=etcd4 -e etcd_releases=./releases
#
# host               the new member's host, which is in the inventory's group `etcd` already; the member gets its name
# etcd_releases      a folder with etcd's release archives and their SHA256SUMS; the cluster's version is installed
# etcd_address       a host variable: the IP address at which members and clients reach the host; by default `ansible_host`
# etcd_certificates  for clusters with TLS: a folder with `ca.crt`, `HOST.crt` and `HOST.key`
# etcd_options       a mapping of more options of etcd, such as `{quota-backend-bytes: 8589934592}` or `{auto-tls: true, peer-auto-tls: true}`
# accept_downtime    `true` for clusters of one member before 3.4, which do not serve until the second one has started
# etcd_backup_dir    where backups are kept: a folder on the control machine (by default beside the runs), or s3://BUCKET/PREFIX
# etcd_unit, and the variables for authentication and TLS: see docs/upgrade.md
#
# The new host must not have etcd, or data of etcd. From 3.4 on the member starts as a learner, and gets its vote once it has caught up.
# Backups of the other members are taken first. A run that was interrupted can be repeated.
# From 3.5.30 and 3.6.11 on, other members may be down, as long as the rest are a quorum of the enlarged cluster (such as four members out of five).
# More in docs/members.md.

- name: Add a member
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  vars:
    address: "{{ etcd_address | default(ansible_host | default(inventory_hostname)) }}"
    at: "{{ '[' ~ address ~ ']' if ':' in address else address }}"
    more_options: "{{ etcd_options | default({}) }}"
    scheme: "{{ 'https' if etcd_certificates is defined or more_options['auto-tls'] | default(false) | bool else 'http' }}"
    peer_scheme: "{{ 'https' if etcd_certificates is defined or more_options['peer-auto-tls'] | default(false) | bool else 'http' }}"
    peer: "{{ peer_scheme }}://{{ at }}:2380"
    own:
      name: "{{ inventory_hostname }}"
      listen-peer-urls: "{{ peer }}"
      initial-advertise-peer-urls: "{{ peer }}"
      listen-client-urls: "{{ scheme }}://{{ at }}:2379,{{ scheme }}://127.0.0.1:2379"
      advertise-client-urls: "{{ scheme }}://{{ at }}:2379"
      initial-cluster: "{{ etcd_added.initial_cluster }}"
      initial-cluster-state: existing
  tasks:
    - name: Check the host
      assert:
        that: host in ansible_play_hosts_all
        fail_msg: "{{ host }} is not in the inventory's group `etcd`, or was left out with --limit"
      run_once: true

    - name: Check the address
      assert:
        that: address is match('[0-9a-fA-F.:]+$')
        fail_msg: "{{ inventory_hostname }} needs the variable `etcd_address` with its IP address, since `{{ address }}` is a name"
      when: inventory_hostname == host

    - name: Check that the cluster can take the member
      etcd_add:
        name: "{{ host }}"
        peer_urls: ["{{ peer }}"]
        unit: "{{ etcd_unit | default('etcd') }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        instead_of: "{{ member | default(omit) }}"
        phase: check
      register: etcd_before
      when: inventory_hostname == host

    - name: Set up etcd
      etcd_install:
        version: "{{ etcd_added.version }}"
        releases: "{{ etcd_releases }}"
        certificates: "{{ etcd_certificates | default(omit) }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        options: "{{ etcd_added.options | combine(more_options, own) }}"
      when: inventory_hostname == host

    - name: Back up, verify and fetch the backup
      etcd_backup:
        unit: "{{ etcd_unit | default('etcd') }}"
        dest: "{{ etcd_backup_dir | default(omit) }}"
        keep: "{{ etcd_backup_keep | default(5) }}"
      when: [inventory_hostname != host, "inventory_hostname in hostvars[host].etcd_added.serving"]

    - name: Check that the members will accept each other
      etcd_add:
        name: "{{ host }}"
        peer_urls: ["{{ peer }}"]
        unit: "{{ etcd_unit | default('etcd') }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        instead_of: "{{ member | default(omit) }}"
        phase: ready
      when: inventory_hostname == host

    - name: Remove the member that it replaces
      etcd_remove:
        member: "{{ member | default('') }}"
        unit: "{{ etcd_unit | default('etcd') }}"
      when: [inventory_hostname == host, etcd_added.replaces]

    - name: Add the member to the cluster
      etcd_add:
        name: "{{ host }}"
        peer_urls: ["{{ peer }}"]
        unit: "{{ etcd_unit | default('etcd') }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        # A check run has not removed it.
        instead_of: "{{ member | default(omit) if ansible_check_mode else omit }}"
      when: inventory_hostname == host

    - name: Start the member
      systemd:
        name: "{{ etcd_unit | default('etcd') }}"
        state: started
        enabled: true
        daemon_reload: true
        no_block: true
      when: inventory_hostname == host

    - name: Wait until it has caught up
      etcd_add:
        name: "{{ host }}"
        peer_urls: ["{{ peer }}"]
        unit: "{{ etcd_unit | default('etcd') }}"
        phase: vote
      when: inventory_hostname == host

- name: Check the cluster
  hosts: etcd
  gather_facts: false
  become: true
  vars:
    were_all_up: "{{ hostvars[host].etcd_before.ansible_facts.etcd_added.down | length == 0 }}"
  tasks:
    - name: All members healthy and in agreement
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
        timeout: 60
      run_once: true
      when: [not ansible_check_mode, were_all_up]

    - name: Update initial-cluster on every member
      etcd_initial_cluster:
        unit: "{{ etcd_unit | default('etcd') }}"
      when: [not ansible_check_mode, "were_all_up or inventory_hostname in hostvars[host].etcd_added.serving"]

    - name: Show the endpoints for clients
      debug:
        msg: "clients need these endpoints from now on: {{ hostvars[host].etcd_added.endpoints | join(',') }}"
      run_once: true
