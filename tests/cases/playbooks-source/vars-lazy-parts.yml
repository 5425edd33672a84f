note: The parts of a variable are rendered when they are used, also through `vars` and `hostvars`.
files:
  group_vars/all.yml: |
    costly: "{{ lookup('pipe', 'touch ' ~ playbook_dir ~ '/of-host') }}"
    plain: "{{ inventory_hostname }}!"
  host_vars/localhost.yml: |
    here: "from {{ inventory_hostname }}"
  pb.yml: |
    - hosts: h1
      gather_facts: false
      vars:
        whole: {used: seen, unused: "{{ lookup('pipe', 'touch ' ~ playbook_dir ~ '/of-part') }}"}
        through: "{{ whole }}"
        site: {root: /srv, logs: "{{ site.root }}/logs", all: ["{{ site.logs }}", "{{ site.root }}"]}
        holed: {good: 1, bad: "{{ nowhere }}", items: [a, "{{ nowhere }}"]}
        users: [{name: a, key: "{{ nowhere }}"}, {name: b, key: "{{ site.root }}"}]
        circle: {a: "{{ circle.b }}", b: "{{ circle.a }}", c: "{{ circle }}"}
        port_web: 80
        kind: web
      tasks:
        - debug: {msg: ["{{ through.used }}", "{{ hostvars.h2.plain }}", "{{ vars['port_' ~ kind] }}", "{{ vars.get('nowhere', 5) }}"]}
        - debug: {msg: ["{{ 'kind' in vars }}", "{{ vars.keys() | select('match', 'port_') | list }}", "{{ hostvars | list }}"]}
        - debug: {msg: "{{ [playbook_dir ~ '/of-part', playbook_dir ~ '/of-host'] | select('exists') | list }}"}
        - debug: {msg: ["{{ site }}", "in {{ site.all }}", "{{ site.all + ['x'] }}", "{{ site.all[-1] }}", "{{ site | to_json }}"]}
        - debug:
            msg:
              - "{{ holed is defined }} {{ holed.good }} {{ holed | length }} {{ holed.bad is defined }} {{ holed.bad.x | default('none') }}"
              - "{{ holed['items'][0] }} {{ holed['items'][1] | default('b') }}"
              - "{{ users | map(attribute='name') | list }} {{ users | selectattr('key', 'defined') | map(attribute='name') | list }}"
        - set_fact: {kept: "{{ item }}"}
          loop: "{{ holed['items'] }}"
          register: looped
          ignore_errors: true
        - {set_fact: {kept: "{{ holed }}"}, register: as_data, ignore_errors: true}
        - {set_fact: {kept: "x {{ holed }}"}, register: as_text, ignore_errors: true}
        - {set_fact: {kept: "{{ holed['items'] | join(',') }}"}, register: joined, ignore_errors: true}
        - {set_fact: {kept: "{{ circle.a }}"}, register: each_other, ignore_errors: true}
        - {set_fact: {kept: "{{ circle.c }}"}, register: itself, ignore_errors: true}
        - debug: {msg: "{{ [looped, as_data, as_text, joined, each_other, itself] | map(attribute='failed') | list }}"}
        - {set_fact: {kept: 3}, delegate_to: localhost, delegate_facts: true}
        - debug: {msg: "{{ hostvars.localhost.kept }} {{ hostvars.localhost.here }} {{ hostvars.localhost.ansible_connection }}"}
        - debug: {msg: "{{ hostvars.localhost.ansible_python_interpreter == ansible_playbook_python }} {{ ansible_delegated_vars is defined }}"}
        - debug: {msg: "{{ ansible_delegated_vars | list }} {{ ansible_delegated_vars.h2.kind }} {{ ansible_search_path | last == playbook_dir }}"}
          delegate_to: h2
