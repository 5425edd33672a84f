note: Dates, times, large numbers and keys keep the types that YAML gives them, and the last of two equal keys counts.
files:
  pb.yml: |
    - hosts: h1
      gather_facts: false
      vars:
        day: 2024-01-31
        later: 2024-03-01
        quoted: "2024-01-31"
        zoned: 2024-01-01T10:00:00Z
        east: 2024-1-1 11:30:00.5 +1
        local: 2024-01-01 10:00:00
        large: 18446744073709551615
        ports: {100: c, 20: b, 3: a}
        words: {true: "yes", false: "no"}
        twice: {a: 1, b: 2, a: 3}
      tasks:
        - debug: {msg: "{{ day }} | {{ zoned }} | {{ east }} | {{ local }} | {{ large + 1 }} {{ large > 5 }}"}
        - debug: {msg: "{{ day.year }} {{ day.strftime('%d.%m.') }} {{ zoned.isoformat() }} {{ zoned.timestamp() }} {{ (later - day).days }}"}
        - debug: {msg: ["{{ day < later }}", "{{ zoned < east }}", "{{ day == quoted }}", "{{ day | string == quoted }}"]}
        - debug: {msg: ["{{ day }}", "{{ zoned }}", "{{ large }}", "{{ [day, zoned] | to_json }}", "{{ [day, zoned, quoted] | to_yaml }}"]}
        - set_fact: {kept: "{{ zoned }}", same_ports: "{{ ports }}"}
        - debug: {msg: "until {{ kept }}, {{ same_ports[20] }}"}
        - debug: {msg: ["{{ ports[20] }}", "{{ ports | dictsort | map('last') | join }}", "{{ words[1 > 2] }}", "{{ ports | to_nice_yaml }}"]}
        - debug: {msg: "{{ twice | to_json }} {{ ('a: 1\na: 2' | from_yaml).a }}"}
without: [ansible_facts]
