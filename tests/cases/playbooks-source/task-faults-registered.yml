note: "`failed_when` does not catch a fault in a template file. Wrong keywords fail a task before or after its module, with a message for the playbook."
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      ignore_errors: yes
      tasks:
      - {template: {src: wrong.j2, dest: "{{ playbook_dir }}/out"}, failed_when: no, register: of_file}
      - {debug: {msg: "{{ 1 / 0 }}"}, register: of_argument}
      - {debug: , when: 1 / 0 > 1, register: of_condition}
      - debug: {msg: "{{ [of_file, of_argument, of_condition] | map(attribute='msg') | select('match', 'Task failed: ') | length }}"}
      - {debug: , loop: [1], loop_control: {index_var: 1st}, register: of_name}
      - {debug: , loop: [1], loop_control: {pause: long}, register: of_pause}
      - {debug: , loop: [1], loop_control: {extended: perhaps}, register: of_switch}
      - debug: {msg: "{{ [of_name, of_pause, of_switch] | map(attribute='msg') }}"}
      - {command: "echo {{ item }}", loop: [a, b], loop_control: {break_when: {a: b}}, register: late}
      - debug: {msg: "{{ late.results | map(attribute='stdout') }} {{ late.results[0].break_when_result }}"}
      - {assert: {that: "{{ 1 < 2 }}"}, register: in_braces}
      - debug: {msg: "{{ in_braces.deprecations | length }}"}
  wrong.j2: "{{ 1 / 0 }}\n"
