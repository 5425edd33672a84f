note: What a role sees of the variables of its parents and dependencies, what the play sees of them, and the variables about roles.
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars_files: [names.yml]
      roles:
      - {role: "{{ top }}", vars: {given: top}, parameter: of top}
      tasks:
      - include_role: {name: hidden}
      - debug: {msg: "{{ [shared, secret | default('unseen'), role_names, ansible_dependent_role_names | sort] }}"}
  vars/names.yml: |
    top: top
  roles/top/meta/main.yml: |
    dependencies: [middle]
  roles/top/vars/main.yml: |
    shared: top
  roles/top/defaults/main.yml: |
    default: top
  roles/top/tasks/main.yml: |
    - include_role: {name: part}
      vars: {parameter: of the include}
  roles/middle/meta/main.yml: |
    dependencies: [bottom]
  roles/middle/tasks/main.yml: |
    - debug: {msg: "{{ [shared, given, default, ansible_parent_role_names is defined] }}"}
  roles/bottom/vars/main.yml: |
    shared: bottom
    given: bottom
  roles/bottom/defaults/main.yml: |
    default: bottom
  roles/part/tasks/main.yml: |
    - debug: {msg: "{{ [parameter, given, ansible_parent_role_names, ansible_collection_name] }}"}
  roles/hidden/meta/main.yml: |
    dependencies: [deep]
  roles/deep/vars/main.yml: |
    secret: seen
