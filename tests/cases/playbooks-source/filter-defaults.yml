note: A default that is null stays null, and one that is undefined stays undefined.
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      vars: {nothing: null}
      tasks:
      - debug: {msg: "{{ [a | default(none), a | d(nothing), a | default(default_value=none), a | default] }}"}
      - debug: {msg: "{{ a | default(b) | default(c) | default(100) }}"}
      - debug: {msg: "{{ a | default(b) is defined }} {{ '' | default(b, true) | default(3) }}"}
      - debug: {msg: "{{ ['' | default(none, true), '' | default(1, boolean=true), '' | default(1)] }}"}
      - debug: {msg: "{{ ['x' | int(none), 'x' | int(default=none), 'x' | float(none), 'x' | int, 'f' | int(0, 16)] }}"}
