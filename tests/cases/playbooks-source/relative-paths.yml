note: "Relative paths start in the playbook's folder on this machine, and results name them as the task did."
runs: [[], []]
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      tasks:
      - {file: {path: out/sub, state: directory}, register: folder}
      - {copy: {content: "a\n", dest: ./out/a}, register: copied}
      - {copy: {src: out/a, dest: out/sub/, remote_src: yes}, register: inside}
      - {lineinfile: {path: out/sub/../b, line: b, create: yes}}
      - {file: {src: out/b, dest: out/hard, state: hard}, register: hard}
      - {stat: {path: out/a}, register: about}
      - {slurp: {src: out/hard, armor: no}, register: read}
      - {find: {paths: ./out, patterns: a, recurse: yes}, register: found}
      - {shell: "touch made; basename $PWD", args: {chdir: out/sub, creates: made}}
      - {command: "true", args: {removes: out/none}}
      - {fetch: {src: out/a, dest: out/../got}}
      - {command: cat got/h1/out/a}
      # quorate gives fetched files the mode 0600.
      - {file: {path: got, state: absent}}
      - debug:
          msg:
          - "{{ [folder.path, copied.dest, inside.dest, hard.src, hard.dest, about.stat.path, read.source, read.content] }}"
          - "{{ found.files | map(attribute='path') | sort }}"
