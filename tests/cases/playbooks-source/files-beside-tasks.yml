note: "A task finds local files in its role, in the roles that need that role, beside its own file, and last beside the playbook."
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      roles: [outer]
      tasks:
      - import_tasks: part/tasks.yml
      - {command: cat out1 out2 out3 out4 out5 out6}
  part/tasks.yml: |
    - {copy: {src: a, dest: out4}}
    - {template: {src: b, dest: out5}}
    - {copy: {src: c, dest: out6}}
  part/files/a: "a beside the task\n"
  part/b: "b beside the task for {{ inventory_hostname }}\n"
  files/a: "a of the playbook\n"
  files/c: "c of the playbook\n"
  roles/outer/meta/main.yml: "dependencies: [inner]\n"
  roles/outer/files/a: "a of outer\n"
  roles/outer/files/b: "b of outer\n"
  roles/inner/files/b: "b of inner\n"
  roles/inner/tasks/main.yml: |
    - {copy: {src: a, dest: out1}}
    - {copy: {src: b, dest: out2}}
    - include_tasks: deep/more.yml
  roles/inner/tasks/deep/more.yml: |
    - {copy: {src: c, dest: out3}}
  roles/inner/tasks/deep/c: "c beside the task\n"
