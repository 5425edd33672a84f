note: >-
  Included tasks run in the place of their handler. A role that is included twice has its handler run once, with the variables of the last include.
  Handlers may be in a block, and a topic may be named with its role. `when` decides on a flush for each host.
files:
  pb.yml: |
    - hosts: h1:h2
      gather_facts: no
      tasks:
      - include_role: {name: web}
        vars: {site: "{{ item }}"}
        loop: [one, two]
      - debug: {msg: change}
        changed_when: true
        notify: [last, in a block, first, "web : topic"]
      - meta: flush_handlers
        when: inventory_hostname == 'h2'
      - debug: {msg: after the flush}
      handlers:
      - name: first
        include_tasks: steps.yml
        loop: [a, b]
      - vars: {word: of the block}
        block:
        - name: in a block
          debug: {msg: "{{ word }}"}
      - debug: {msg: never}
      - name: last
        debug: {msg: last}
  steps.yml: |
    - debug: {msg: "step {{ item }}"}
  roles/web/tasks/main.yml: |
    - debug: {msg: change}
      changed_when: true
      notify: reload
  roles/web/handlers/main.yml: |
    - name: reload
      debug: {msg: "reload {{ site }}"}
    - name: listener
      listen: topic
      include_tasks: more.yml
  roles/web/handlers/more.yml: |
    - debug: {msg: more}
