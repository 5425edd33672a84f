note: A task's own variables choose the Python of a module, also for a delegate. `ping` needs a named Python.
ansible: true
files:
  library/which_python.py: |
    import os
    from ansible.module_utils.basic import AnsibleModule

    module = AnsibleModule(argument_spec={})
    module.exit_json(marked=os.environ.get("MARKED", "no"))
  pb.yml: |
    - hosts: h1
      gather_facts: false
      vars:
        ansible_python_interpreter: /usr/bin/python3
        ansible_unused: "{{ nobody_defines_it }}"
      tasks:
        - copy: {content: "#!/bin/sh\nMARKED={{ item }} exec /usr/bin/python3 \"$@\"\n", dest: "{{ playbook_dir }}/{{ item }}", mode: "0755"}
          loop: [own, other]
        - {which_python: , register: plain}
        - {which_python: , register: own, vars: {ansible_python_interpreter: "{{ playbook_dir }}/own"}}
        - {which_python: , register: other, delegate_to: h2, vars: {ansible_python_interpreter: "{{ playbook_dir }}/other"}}
        - {ping: , register: lacking, ignore_errors: true, vars: {ansible_python_interpreter: /no/python}}
        - debug: {msg: "{{ plain.marked }} {{ own.marked }} {{ other.marked }} {{ lacking.msg }}"}
without: [rc, module_stdout, module_stderr]
