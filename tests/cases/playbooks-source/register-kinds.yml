note: The registered results of tasks that ran, were skipped, failed, or had a loop.
runs:
- args: []
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      tasks:
      - {shell: "echo one; echo two; echo err >&2", register: ran}
      - {command: echo no, when: false, register: skipped}
      - {command: "sh -c 'exit 3'", register: failed, ignore_errors: yes}
      - {command: "echo {{ item }}", loop: [a, b], register: loop}
      - debug:
          msg:
          - "{{ ran.stdout_lines }} {{ ran.stderr }} {{ ran.rc }} {{ ran.cmd }} {{ ran is succeeded }}"
          - "{{ skipped is skipped }} {{ skipped.rc is defined }} {{ skipped is changed }}"
          - "{{ failed.rc }} {{ failed is failed }} {{ failed is not succeeded }}"
          - "{{ loop.results | map(attribute='item') | join }} {{ loop is changed }} {{ loop.rc is defined }}"
