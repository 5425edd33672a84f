note: Backups within one second have their own names, an include finds `../` beside itself, and a play's facts set `module_setup`.
files:
  pb.yml: |
    - hosts: h1
      roles: [r]
  roles/r/tasks/main.yml: |
    - debug: {msg: "{{ module_setup }}"}
    - include_tasks: outer.yml
  roles/r/tasks/outer.yml: |
    - include_tasks: ../edit.yml
  roles/r/tasks/edit.yml: |
    - {file: {path: "{{ playbook_dir }}/work", state: directory}, no_log: true}
    - {copy: {content: "", dest: "{{ playbook_dir }}/work/file"}, no_log: true}
    - {lineinfile: {path: "{{ playbook_dir }}/work/file", line: "{{ item }}", backup: yes}, loop: [a, b, c], register: edited, no_log: true}
    - debug: {msg: "{{ edited.results | map(attribute='backup') | unique | length }}"}
    - {file: {path: "{{ playbook_dir }}/work", state: absent}, no_log: true}
