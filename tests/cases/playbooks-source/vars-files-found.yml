note: >-
  `vars_files` are looked for in `vars/` first, may be lists of mappings, and see earlier files in their names. A missing one is skipped until a task has
  made it.
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars_files: [first.yml, "{{ next }}.yml", made.yml, last.yml]
      tasks:
      - debug: {msg: "{{ [place, second, made | default('missing')] }}"}
      - copy: {content: "made: here\nlast: made\n", dest: "{{ playbook_dir }}/made.yml", mode: "0644"}
      - debug: {msg: "{{ [made, last] }}"}
      - include_vars: {dir: plain, extensions: [""], ignore_files: ["b.*"]}
      - debug: {msg: "{{ [a, b is defined, ansible_facts.a is defined] }}"}
  first.yml: |
    place: beside
  vars/first.yml: |
    place: vars
    next: second
  second.yml: |
    - second: in a list
  last.yml: |
    last: last
  plain/a: |
    a: 1
  plain/bb: |
    b: 2
