note: An omitted keyword is inherited, an empty one is not, and a wrong one fails its task when it runs.
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      tasks:
      - name:
        debug: {msg: empty}
        loop:
        register:
        become:
        delegate_to:
        retries:
        timeout:
        no_log:
        notify:
      -
      - {command: echo ran, retries: "{{ omit }}", delay: "{{ omit }}", async: "{{ omit }}", delegate_to: "{{ omit }}", notify: "{{ omit }}"}
      - {shell: 'echo "$A-$B"', environment: [{A: "1", B: "{{ omit }}"}, "{{ omit }}"]}
      - {shell: 'echo "$A-$B"', environment: {A: "1", B: "{{ ansible_env.PATH }}"}}
      - block:
        - {fail: , ignore_errors: "{{ omit }}"}
        - {fail: , ignore_errors: }
        ignore_errors: yes
        rescue:
        - debug: {msg: rescued}
      - {command: echo never, diff: perhaps, ignore_errors: yes}
      - {command: echo never, retries: some, when: false}
      - {debug: , when: [true, ~, "{% if true %}{{ true }}{% endif %}"]}
      - {debug: , when: not word, vars: {word: "false"}}
      - {debug: {msg: "{{ item }}"}, with_items: " {{ [1] }} "}
      - {fail: , loop: [false, true], ignore_errors: "{{ item }}"}
      - block:
        - {command: echo a, notify: own}
        notify: of the block
      handlers:
      - {name: own, debug: {msg: own}}
      - {name: of the block, debug: {msg: of the block}}
