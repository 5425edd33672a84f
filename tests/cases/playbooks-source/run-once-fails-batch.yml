note: "A task with `run_once` that fails also fails the hosts that pass it by."
files:
  pb.yml: |
    - hosts: g
      gather_facts: no
      tasks:
      - {include_tasks: once.yml, when: inventory_hostname == 'h2'}
      - debug: {msg: never}
  once.yml: |
    - {fail: , run_once: yes}
