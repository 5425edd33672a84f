- hosts: etcd
  tasks:
    - command: id
      when: "{{ x }} == 'y'"
    - command: id
      failed_when: "{{ a }} and {{ b }}"
    - command: id
      until: "x == {% if x %}1{% endif %}"
