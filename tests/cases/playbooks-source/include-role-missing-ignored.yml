note: "`ignore_errors` on an include does not ignore a missing role."
runs:
- args: []
  differs: "the include fails at once, whereas Ansible first reports it as ok"
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {which: nowhere}
      tasks:
      - include_role: {name: "{{ which }}"}
        ignore_errors: yes
      - debug: {msg: end}
