note: "A missing file fails the hosts that include it. A block can rescue that, but the recap still counts a failure."
runs:
- args: []
  differs: "the include fails at once, whereas Ansible first reports it as ok"
files:
  pb.yml: |
    - hosts: g
      gather_facts: no
      vars: {which: nowhere}
      tasks:
      - block:
        - include_tasks: "{{ which }}.yml"
          when: inventory_hostname == 'h1'
        - debug: {msg: goes on}
        rescue:
        - debug: {msg: "rescued"}
      - include_tasks: "{{ which }}.yml"
        when: inventory_hostname == 'h2'
      - debug: {msg: end}
