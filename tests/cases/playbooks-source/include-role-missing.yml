note: "A missing role fails the include. A block can rescue that, but the recap still counts a failure."
runs:
- args: []
  differs: "the include fails at once, whereas Ansible first reports it as ok"
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {which: nowhere}
      tasks:
      - block:
        - include_role: {name: "{{ which }}"}
        rescue:
        - debug: {msg: rescued}
      - debug: {msg: end}
