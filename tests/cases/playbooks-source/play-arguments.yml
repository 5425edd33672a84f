note: "`validate_argspec` checks the variables of a play against the file beside its playbook."
returns: [argument_errors]
runs:
- [-e, port=80]
- [-e, port=eighty mode=up]
files:
  pb.yml: |
    - name: Web
      hosts: h1
      gather_facts: no
      validate_argspec: true
      tasks:
      - debug: {msg: valid}
  pb.meta.yml: |
    argument_specs:
      Web:
        options:
          port: {type: int, required: true}
          mode: {choices: [fast, safe], default: safe}
