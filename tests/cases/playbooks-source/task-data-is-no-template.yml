note: What a host returns is never a template or an expression, also where a template gives arguments or conditions. What the operator wrote is.
returns: [one, two]
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {one: 1, two: 2, rule: one == 2, rules: [one == 1, "{{ two == 2 }}"], word: web}
      tasks:
      - {command: !unsafe 'echo "{{ one }}"', register: braces}
      - {command: echo one == 1, register: said}
      - {command: echo two, register: named}
      - debug: "{{ {'msg': [braces.stdout, {braces.stdout: 1}]} }}"
      - {debug: , when: "{{ rule }}"}
      - {debug: , when: "{{ said.stdout }}", ignore_errors: yes}
      - {debug: , when: !unsafe one == 1, ignore_errors: yes}
      - assert: {that: "{{ rules }}"}
      - {assert: {that: "{{ rule }}"}, ignore_errors: yes}
      - {assert: {that: "{{ item }}"}, loop: [one == 1, one == 2], ignore_errors: yes, register: tried}
      - {assert: {that: "{{ item.item }}"}, loop: "{{ tried.results[:1] }}", no_log: yes}
      - {assert: {that: "{{ said.stdout }}"}, ignore_errors: yes}
      - {assert: {that: "{{ said.stdout_lines }}"}, ignore_errors: yes}
      - assert: {that: ["word == '{{ word }}'", "'web1' is match('{{ word }}\\\\d')"]}
      - {debug: {var: "{{ item }}"}, loop: [one, two]}
      - {debug: {var: "{{ named.stdout }}"}, ignore_errors: yes}
