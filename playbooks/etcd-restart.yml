# Restarts every etcd member, one at a time, for example after certificates or options changed.
#
#   quorate run etcd-restart -i inventory/prod.yml
#
# etcd_start_timeout     how many seconds a member may take to serve on its own host; by default estimated from its data, and at least 60
# etcd_catch_up_timeout  how many seconds a member may take to catch up; by default estimated from its data
# accept_downtime        `true` for clusters of one or two members, which are down while a member restarts
# etcd_unit, and the variables for authentication and TLS: see docs/upgrade.md
#
# Every member is restarted, whether anything changed or not. Before the first restart, the first play has checked every host: each unit
# must start the same program as the same member on the same data. If systemd has not read a changed unit file yet, it is reloaded. A
# program on the disk that differs from the running one is refused: use etcd-upgrade for that.
#
# A member that does not serve goes first, and the others wait until it serves.
#
# Stop and start are one transaction on the host, which finishes even if the connection is lost. If a member does not come back, the run
# stops with exit 11 (12 without a quorum) and the last lines of its log, and no other member is touched.

- name: Check the cluster, and how every member would start
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  tasks:
    - name: Check that every member would start unchanged
      etcd_restart:
        unit: "{{ etcd_unit | default('etcd') }}"
        phase: check
      register: etcd_checked

    - name: Gather etcd facts
      etcd_facts:
        unit: "{{ etcd_unit | default('etcd') }}"
      when: etcd_checked.broken is not defined

    - name: All members healthy and in agreement
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
      run_once: true
      when: ansible_play_hosts | map('extract', hostvars, 'etcd_checked') | selectattr('broken', 'defined') | list | length == 0

- name: Restart the members
  hosts: etcd
  become: true
  rolling:
    guard: etcd
    order: leader_last
  tasks:
    - name: Stop, start, catch up
      etcd_restart:
        unit: "{{ etcd_unit | default('etcd') }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        start_timeout: "{{ etcd_start_timeout | default(omit) }}"
        catch_up_timeout: "{{ etcd_catch_up_timeout | default(omit) }}"
