note: Tasks see their connection and their keywords as variables, under the old and the new names.
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      remote_user: "{{ ansible_user | default('first') }}"
      max_fail_percentage: "{{ one | default(other) | default(100) }}"
      environment: {A: "1"}
      tasks:
      - debug: {msg: "{{ ansible_user }} {{ ansible_ssh_user }} {{ ansible_ssh_host }} {{ ansible_timeout }}"}
      - {debug: {msg: "{{ ansible_user }} {{ ansible_ssh_user }}"}, remote_user: second}
      - debug: {msg: "{{ ansible_user }} {{ ansible_host }} {{ ansible_port }}"}
        vars: {ansible_ssh_user: third, ansible_ssh_host: 127.0.0.1, ansible_ssh_port: 2222}
      - debug: {msg: "{{ ansible_ssh_host }} {{ ansible_ssh_port is defined }}"}
        vars: {ansible_host: 127.0.0.2}
      - debug: {msg: "{{ hostvars.h1.ansible_ssh_host is defined }} {{ ansible_connection }}"}
      - {debug: {msg: "{{ environment }}"}, environment: {B: "2"}}
      - {setup: {gather_subset: ["!all", "!any", "!min"]}, register: facts, no_log: true}
      - {raw: echo raw, args: {unknown: 1}, register: said, no_log: true}
      - debug: {msg: "{{ said.stdout | trim }}"}
      - {fetch: {src: /no/such/file, dest: fetched, fail_on_missing: no, mode: "0600"}, no_log: true}
