note: Templates in the terms of lookups, options in the first line, variables about the file, and the options of filters.
files:
  lines.j2: |
    #jinja2: line_statement_prefix:"%%", line_comment_prefix:"##"
    %% for i in [1, 2]:
    item {{ i }} ## a comment
      %% endfor

    end
  price.j2: |
    {% import 'units.j2' as units with context %}
    {% macro price(amount) %}{% include 'amount.j2' %}{% endmacro %}
    {{ price(3) }}
  units.j2: "{% set currency = 'crowns' %}"
  amount.j2: "{{ amount }} {{ units.currency }}"
  about.j2: "{{ template_path }} {{ template_mtime.year > 2000 }} {{ template_run_date >= template_mtime }} {{ template_uid is string }}"
  more/tasks.yml: |
    - debug: {msg: "{{ lookup('file', 'beside.txt') }}"}
  more/beside.txt: beside the tasks
  vars/first.yml: "found: in vars"
  pb.yml: |
    - hosts: h1
      gather_facts: false
      vars:
        word: hello
        data:
          long: "a line that is so long that it does not fit into eighty columns, and is therefore folded in two"
          lines: "one\ntwo\n"
          odd: ["1.2.3", "1e3", "0x1g", "12:30", "010", "2024-01-31", "~", "", "ä", 1.5, 1.0e+20, null]
          nested: [{a: [1]}, [], {}]
      tasks:
        - debug:
            msg:
              - "{{ lookup('pipe', 'echo {{ word }}') }}"
              - "{{ query('list', ['{{ 1 + 1 }}'], {'k': '{{ word }}'}) }}"
              - "{{ lookup('env', '{{ nowhere }}') | default('undefined') }}"
              - "{{ lookup('env', 'NOT_SET_HERE', default=undef()) | default('undefined') }}"
              - "{{ '{{ word }}' }}"
        - debug: {msg: "{{ query('template', 'lines.j2', 'price.j2', 'about.j2') }}"}
        - debug: {msg: "#jinja2: variable_start_string:'<<', variable_end_string:'>>'\n<< word >> {{ word }}"}
        - debug: {msg: "{{ item | basename }}"}
          with_first_found: [{files: "{{ names }}"}]
          vars: {names: ["{{ nowhere }}.j2", units.j2]}
        - include_tasks: more/tasks.yml
        - include_vars: "{{ lookup('first_found', 'first.yml') }}"
        - debug:
            msg:
              - "{{ data | to_yaml }}"
              - "{{ data | to_nice_yaml(2) }}"
              - "{{ data | to_nice_yaml(width=1000, explicit_start=true, sort_keys=false) }}"
              - "{{ data.nested | to_yaml(default_flow_style=false) }}"
              - "{{ data.nested | to_yaml(default_style='\"') }}"
              - "{{ word | to_yaml }}"
              - "{{ data.nested | to_json(separators=(',', ':')) }}"
        - debug:
            msg:
              - "{{ none | combine({'a': 1}, none, [{'b': 2}, none]) }}"
              - "{{ none | from_yaml_all }}"
              - "{{ 22 | shuffle }}"
              - "{{ [{'a': {'b': [1]}}] | subelements(['a', 'b']) }}"
              - "{{ '2.14.0rc1' is version('2.14.0', 'lt', version_type='pep440') }}"
              - "{{ 'h9' | extract(hostvars, ['a', 'b']) | default('undefined') }}"
              - "at {{ '2024-01-01 10:00 +0200' | to_datetime('%Y-%m-%d %H:%M %z') }}"
