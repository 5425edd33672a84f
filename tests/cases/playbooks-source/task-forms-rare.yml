note: "Imports under `action`, `listen` in a file that a handler includes, a condition of `meta` from a template, and the variables of a connection."
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {rule: 1 > 2}
      tasks:
      - action: import_tasks one.yml
      - action: {module: ansible.builtin.import_tasks, file: one.yml}
      - action: import_role name=r
      - {meta: end_host, when: "{{ rule }}"}
      - debug: {msg: "{{ [ansible_pipelining is boolean, ansible_ssh_pipelining is boolean, ansible_shell_executable, ansible_module_compression] }}"}
      - {debug: {msg: "{{ ansible_port | default('none') }}"}, port: 2222}
      - debug: {msg: "{{ hostvars.h1 | select('match', 'quorate_') | list }}"}
      - {command: "true", notify: outer}
      handlers:
      - {name: outer, include_tasks: inner.yml}
  one.yml: |
    - debug: {msg: imported}
  inner.yml: |
    - {name: inner, debug: {msg: handled}, listen: topic}
  roles/r/tasks/main.yml: |
    - debug: {msg: of the role}
