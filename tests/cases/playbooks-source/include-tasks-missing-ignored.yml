note: "`ignore_errors` on an include does not ignore a missing file."
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {which: nowhere}
      tasks:
      - include_tasks: "{{ which }}.yml"
        ignore_errors: yes
      - debug: {msg: end}
