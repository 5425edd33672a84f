note: "`failed_when` and `until` apply to what a module answers, and not to a task that could not start or ran out of time."
without: [rc, stdout, stderr, stdout_lines, cmd]
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      tasks:
      - {ping: {dta: 1}, failed_when: false, register: unknown, no_log: yes}
      - {file: {state: hard}, failed_when: false, register: missing, no_log: yes}
      - {ping: {data: "{{ nothing }}"}, failed_when: false, retries: 2, delay: 0, ignore_errors: yes}
      - {command: sleep 3, timeout: 1, failed_when: false, ignore_errors: yes, register: slow}
      - {command: "false", register: tried, until: false, retries: 1, delay: 0, failed_when: tried.attempts > 2}
      - {command: "true", changed_when: nothing, ignore_errors: yes, register: wrong}
      - {fail: {msg: [a, b]}, ignore_errors: yes, register: listed}
      - {ping: , loop: [1, 2, 3], loop_control: {break_when: nothing if item == 2 else false}, ignore_errors: yes, register: broken}
      - {copy: {dest: "{{ playbook_dir }}/file", content: "a\n"}, diff: yes, register: copied}
      - {debug: {var: ansible_facts}, vars: {ansible_facts: {colour: red}}, no_log: yes}
      - {debug: {msg: "{{ item }}"}, loop: [false, true], no_log: "{{ item }}"}
      - debug:
          msg:
          - "{{ unknown.failed_when_suppressed_exception is defined }} {{ unknown.exception is defined }}"
          - "{{ slow is timedout }} {{ slow.timedout.period }} {{ slow.exception is defined }}"
          - "{{ 'nothing' in wrong.changed_when_result }} {{ wrong.rc }}"
          - "{{ listed.msg }}"
          - "{{ missing.msg }}"
          - "{{ broken.results | map(attribute='failed') }}"
          - "{{ copied.diff[0].after }}"
          - "{{ colour is defined }}"
