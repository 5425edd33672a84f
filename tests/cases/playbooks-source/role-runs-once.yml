note: >-
  A role counts as run on a host only once one of its tasks has run there, so a dependency that tags or a condition skipped runs for the next role.
  Each item of an include's loop runs, also an equal one.
runs:
- []
- [-t, second]
files:
  pb.yml: |
    - hosts: h1:h2
      gather_facts: no
      roles:
      - {role: first, tags: first, when: "inventory_hostname == 'h1'"}
      - {role: second, tags: second}
      tasks:
      - import_role: name=base allow_duplicates=no
      - include_role: {name: base, allow_duplicates: "{{ false }}"}
      - include_role: name=second
      - include_tasks: file=item.inc
        loop: [a, a, b]
  item.inc: |
    - debug: {msg: "{{ ansible_loop_var }} {{ item }}"}
  roles/base/tasks/main.yml: |
    - debug: {msg: base}
  roles/first/meta/main.yml: |
    dependencies: [base]
  roles/second/meta/main.yml: |
    dependencies: [base]
  roles/second/tasks/main.yml: |
    - debug: {msg: second}
