note: "`ansible_failed_task` has the task's arguments and keywords. It is set only for a failure that is rescued, and lasts for the run."
files:
  pb.yml: |
    - hosts: g
      gather_facts: no
      tasks:
      - when: inventory_hostname == 'h1'
        tags: outer
        block:
        - {ansible.builtin.fail: {msg: "{{ why }}"}, vars: {why: because}, tags: inner, when: 1 < 2, check_mode: no}
        rescue:
        - vars: {it: "{{ ansible_failed_task }}"}
          debug: {msg: "{{ [it.name, it.action, it.args.msg, it.vars, it.tags | sort, it.when, it.check_mode, it.delegate_to, it.no_log] }}"}
      - when: inventory_hostname == 'h2'
        block: [fail: ]
        always: [debug: {msg: "{{ ansible_failed_task is defined }}"}]
    - hosts: h1,h3
      gather_facts: no
      tasks:
      - {fail: , when: inventory_hostname == 'h1'}
      - debug: {msg: "{{ ansible_current_hosts }} {{ ansible_failed_hosts }}"}
      - debug: {msg: "{{ hostvars.h1.ansible_failed_result.msg }} {{ ansible_failed_result is defined }}"}
