# Defragments the databases of etcd 3.x members, one member at a time, if that frees enough space.
#
#   quorate run etcd-defrag -i inventory/prod.yml
#
# etcd_min_free_percent  defragment only databases of which at least this share is free; by default 30. etcd reuses free pages before the file
#                        grows, so a smaller gain is not worth blocking a member
# etcd_min_size_mb       defragment only databases of at least this many MiB; by default 64
# etcd_force             `true`: defragment every member, however little is free
# etcd_disarm_nospace    `true`: disarm the NOSPACE alarm at the end, if every member is below its quota
# accept_downtime        `true` for clusters of one or two members, which do not serve while a member is defragmented
# etcd_unit, and the variables for authentication and TLS: see docs/upgrade.md
#
# A member does not answer while it is defragmented (some 10 s per GiB on an SSD, minutes on a slow disk). So the guard is asked before each
# member, and the next one waits until the previous one is healthy again. Members before 3.4 do not report free space and are always defragmented.
# `--check` shows which members would be defragmented, and how much each would free.
#
# When the NOSPACE alarm blocks all writes: delete keys that are not needed, compact the history (`etcdctl compact REVISION`; both work
# under the alarm), then run this playbook with `-e etcd_disarm_nospace=true`. Any other alarm stops the run.

- name: Gather etcd facts
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  tasks:
    - name: Gather etcd facts
      etcd_facts:
        unit: "{{ etcd_unit | default('etcd') }}"

- name: Defragment
  hosts: etcd
  become: true
  vars:
    # Only this play accepts the alarm, because defragmenting frees space.
    etcd_accept_alarm: NOSPACE
  rolling:
    guard: etcd
    order: leader_last
  tasks:
    - name: Defragment
      etcd_defrag:
        unit: "{{ etcd_unit | default('etcd') }}"
        min_free_percent: "{{ etcd_min_free_percent | default(30) }}"
        min_size_mb: "{{ etcd_min_size_mb | default(64) }}"
        force: "{{ etcd_force | default(false) }}"
        disarm_nospace: "{{ (etcd_disarm_nospace | default(false) | bool) and rolling_last }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
      register: defrag

    - name: Show what would be done
      debug:
        msg: "{{ defrag.msg | default('only disarm ' ~ defrag.disarmed | join(', ')) }}"
      when: ansible_check_mode and defrag is changed
