note: A file without a list of tasks fails the include.
runs:
- args: []
  differs: "the include fails at once, whereas Ansible first reports it as ok"
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {which: wrong}
      tasks:
      - block:
        - include_tasks: "{{ which }}.yml"
        rescue:
        - debug: {msg: rescued}
  wrong.yml: |
    some: mapping
