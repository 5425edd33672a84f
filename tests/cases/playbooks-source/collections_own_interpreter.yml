note: A task's own variables choose the Python of a module, also with arguments and for a delegate. A module cannot choose it by a fact. `ping` needs a named Python.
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
        - {which_python: , register: plain}
        - {which_python: , register: own, vars: {ansible_python_interpreter: /usr/bin/env MARKED=own python3}}
        - {which_python: , register: other, delegate_to: h2, vars: {ansible_python_interpreter: /usr/bin/env MARKED=other python3}}
        - {ping: , register: lacking, ignore_errors: true, vars: {ansible_python_interpreter: /no/python}}
        - debug: {msg: "{{ plain.marked }} {{ own.marked }} {{ other.marked }} {{ lacking.msg }}"}
without: [rc, module_stdout, module_stderr]
