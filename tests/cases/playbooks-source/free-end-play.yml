note: With the strategy `free`, `end_play` ends the play for all hosts, and the next play runs. `throttle` holds.
any_order: true
files:
  pb.yml: |
    - hosts: g
      gather_facts: no
      strategy: free
      tasks:
      - shell: mkdir {{ playbook_dir }}/busy && sleep 0.1 && rmdir {{ playbook_dir }}/busy
        throttle: 1
    - hosts: h1:h2
      gather_facts: no
      strategy: free
      tasks:
      - command: sleep {{ 0 if inventory_hostname == 'h1' else 0.5 }}
      - meta: end_play
      - fail:
    - hosts: h1
      gather_facts: no
      tasks:
      - debug: {msg: next play}
