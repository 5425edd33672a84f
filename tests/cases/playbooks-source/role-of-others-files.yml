note: >-
  A role finds the templates of the role that includes it. A task with `run_once` in a file that only one host includes sets its facts for all hosts.
files:
  pb.yml: |
    - hosts: h1:h2
      gather_facts: no
      roles: [site]
      tasks:
      - include_tasks: once.yml
        when: inventory_hostname == 'h2'
      - debug: {msg: "{{ chosen }}"}
  once.yml: |
    - set_fact: {chosen: "{{ inventory_hostname }}"}
      run_once: true
  roles/site/tasks/main.yml: |
    - include_role: {name: generic}
  roles/site/templates/page.j2: |
    page of {{ inventory_hostname }}
  roles/generic/tasks/main.yml: |
    - template: {src: page.j2, dest: "{{ playbook_dir }}/{{ inventory_hostname }}.txt", mode: "0644"}
