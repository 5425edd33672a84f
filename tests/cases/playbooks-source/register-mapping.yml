note: "`register` may map variables to expressions, `_task` has the result, and an item sees the result of the one before."
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      tasks:
      - command: echo hello
        register: {loud: text | upper, text: _task.result.stdout, code: _task.result.rc}
        changed_when: loud != 'HELLO'
      - command: echo {{ item }}
        loop: [a, b, c, d]
        register: {count: _task.loop_result.results | length, last: item, all: _task.polymorphic_result}
        loop_control: {break_when: count == 3}
      - {command: "echo {{ item }}{{ before.stdout | default('') }}", loop: [a, b, c], register: before}
      - {debug: , loop: [1, 2, 3], when: "_task.result | default({}) is skipped"}
      - {debug: , register: {wrong: _task.result.nothing, right: 1 + 1}, ignore_errors: yes}
      - debug: {msg: "{{ loud }} {{ code }} {{ count }} {{ last }} {{ all.results | length }} {{ wrong is defined }} {{ right }}"}
