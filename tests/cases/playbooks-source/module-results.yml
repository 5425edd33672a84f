note: "Values and messages of the modules for files and commands that playbooks compare."
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {d: "{{ playbook_dir }}"}
      tasks:
      - {file: {path: "{{ d }}/f", state: touch, mode: "1444"}, register: sticky}
      - {file: {path: "{{ d }}/f", mode: "+x,o-t"}, register: plus, diff: yes}
      - {file: {path: "{{ d }}/made", state: directory}, register: made, diff: yes}
      - {copy: {content: x, dest: "{{ d }}/made/x"}, register: copied}
      - {file: {path: "{{ d }}/made", state: absent}, register: gone, diff: yes}
      - debug:
          msg:
          - "{{ [sticky.mode, plus.diff.before.mode, plus.diff.after.mode, made.diff.after.state, copied.md5sum] }}"
          - "{{ gone.diff.before.path_content.files | map('basename') }}"
      - {lineinfile: {path: "{{ d }}/text", line: new, insertafter: '^\[', firstmatch: yes}, loop: [1, 2]}
      - {lineinfile: {path: "{{ d }}/latin", line: "thé", create: yes, encoding: latin-1}}
      - {replace: {path: "{{ d }}/latin", regexp: "é$", replace: "è", encoding: latin-1}}
      - {command: "od -An -tx1 latin"}
      - {find: {paths: "{{ d }}", patterns: "text,latin", contains: 'b\]$', read_whole_file: yes, encoding: latin-1}, register: found}
      - {replace: {path: "{{ d }}/text", regexp: '^(new)$', replace: '\1\.\101\\\0'}}
      - {replace: {path: "{{ d }}/text", regexp: new, replace: '\D'}, ignore_errors: yes}
      - {command: "od -An -c text"}
      - shell: |
          echo a \
            b \
          c
      - {shell: {argv: [echo, "a  $b"]}}
      - {debug: {msg: "{{ found.files | map(attribute='path') | map('basename') }}"}}
      - ignore_errors: yes
        block:
        - {file: {path: "{{ d }}/none"}, register: r1}
        - {file: {path: "{{ d }}/none", state: hard}, register: r2}
        - {lineinfile: {path: "{{ d }}/none", line: a}, register: r3}
        - {replace: {path: "{{ d }}", regexp: a}, register: r4}
        - {slurp: {src: "{{ d }}/none"}, register: r5}
        - {copy: {content: a, dest: "{{ d }}/none/a"}, register: r6}
        - {command: no-such-program, register: r7}
        - {command: {cmd: "true", chdir: "{{ d }}/none"}, register: r8}
      - debug:
          msg: "{{ [r1, r2, r3, r4, r5, r6, r7] | map(attribute='msg') | map('replace', d, '') | map('regex_replace', ': .Errno.*', '') + [r1.state] }}"
      - {setup: {gather_subset: "!hardware"}, register: facts}
      - {debug: {msg: "{{ ['ansible_interfaces', 'ansible_distribution_cpe_name'] | select('in', facts.ansible_facts) }}"}}
  text: |
    [a]
    [b]
