# Restarts the members of guarded clusters, one at a time.
#
#   quorate run restart -i inventory/prod.yml --limit galera
#
# guard  restart only the members of this guard, such as `-e guard=galera`; by default all that are on the hosts
#
# Each member restarts with the permission of its guard, and the next one follows when it is healthy again. If a member does not come back,
# the run stops, and no other member is touched. `quorate status` shows which members may stop now. For etcd, etcd-restart also checks before the first
# restart that each member would start unchanged.

- name: Restart the members
  hosts: all
  gather_facts: false
  become: true
  tasks:
    - name: Find the members on this host
      guard_facts:

    - name: Restart
      service:
        name: "{{ item.unit }}"
        state: restarted
      loop: "{{ guarded_units | rejectattr('next_unit') | list }}"
      loop_control:
        label: "{{ item.unit }}"
      when: guard is not defined or item.guard == guard

    # Such as `mysql@bootstrap`, whose restart would create a second cluster.
    - name: Move a member from its bootstrap unit to its usual unit
      shell: systemctl stop {{ item.unit | quote }} && systemctl start {{ item.next_unit | quote }}
      loop: "{{ guarded_units | selectattr('next_unit') | list }}"
      loop_control:
        label: "{{ item.unit }}"
      when: guard is not defined or item.guard == guard
