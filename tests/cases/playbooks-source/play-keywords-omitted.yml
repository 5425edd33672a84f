note: Keywords of plays may be omitted or come from templates, which see `vars_files` and what earlier plays have set. A play's `force_handlers` wins.
runs:
- [--force-handlers]
files:
  pb.yml: |
    - hosts: "{{ group }}"
      vars_files: [group.yml]
      gather_facts: "{{ wanted | default(false) }}"
      serial: "{{ size | default(omit) }}"
      max_fail_percentage: "{{ share | default(omit) }}"
      strategy: "{{ how | default(omit) }}"
      order: "{{ 'reverse_' ~ 'sorted' }}"
      debugger: never
      tasks:
      - set_fact: {chosen: "{{ ansible_play_batch[:2] }}"}
    - name: chosen
      hosts: "{{ hostvars.h1.chosen }}"
      gather_facts: no
      force_handlers: no
      tasks:
      - debug: {msg: change}
        changed_when: true
        notify: handler
      - fail:
        when: inventory_hostname == 'h2'
      handlers:
      - name: handler
        debug: {msg: handled}
  group.yml: |
    group: g
