note: Commands have no comments, a copy without a source fails, and failures have the messages and values that playbooks test.
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {nothing: null, d: "{{ playbook_dir }}"}
      tasks:
      - command: 'printf %s| a #b "c\$d" ''e\f'' ""'
      - copy: {content: "{{ nothing }}", dest: "{{ d }}/none"}
        register: no_content
        ignore_errors: yes
      - copy: {src: "{{ '' }}", dest: "{{ d }}/none"}
        register: no_source
        ignore_errors: yes
      - copy: {src: pb.yml, content: "{{ 'a' }}", dest: "{{ d }}/none"}
        register: both
        ignore_errors: yes
      - copy: {content: a, dest: "{{ d }}/none", validate: "test %s = a"}
        register: invalid
        ignore_errors: yes
      - lineinfile: {path: "{{ d }}/pb.yml", line: "#", validate: "test %s = a"}
        register: invalid_line
        # quorate also returns the output of the command.
        no_log: yes
        ignore_errors: yes
      - copy: {content: "100%", dest: "{{ d }}/full", validate: "grep -qx 100%% %s"}
      - unarchive: {src: missing.tar, dest: "{{ d }}", remote_src: yes}
        register: no_archive
        ignore_errors: yes
      - debug:
          msg: "{{ [no_content, no_source, both, invalid, invalid_line, no_archive] | map(attribute='msg') }}"
