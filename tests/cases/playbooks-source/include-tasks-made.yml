note: >-
  An earlier task may write the file that a task includes, and the imports in it see the include's item.
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      tasks:
      - copy: {content: "- debug: {msg: made}\n", dest: "{{ playbook_dir }}/made.yml", mode: "0644"}
      - include_tasks: made.yml
      - include_tasks: outer.yml
        loop: [a, b]
      - debug: {msg: end}
  outer.yml: |
    - import_tasks: "{{ item }}.yml"
  a.yml: |
    - debug: {msg: a}
  b.yml: |
    - debug: {msg: b}
