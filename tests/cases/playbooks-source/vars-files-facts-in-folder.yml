note: "A name in `vars_files` may have both a fact and a variable that gives a path, and so may the names behind it."
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {folder: two/deep}
      vars_files:
      - "{{ playbook_dir }}/one/{{ ansible_system }}.yml"
      - "{{ folder }}/{{ ansible_system }}{{ ansible_system }}.yml"
      - "{{ playbook_dir }}/last.yml"
      tasks:
      - set_fact: {ansible_system: Linux, cacheable: yes}
      - debug: {msg: "{{ one }} {{ two }} {{ last }}"}
  one/Linux.yml: "one: 1\n"
  two/deep/LinuxLinux.yml: "two: 2\n"
  last.yml: "last: 3\n"
