note: A module may return a number as large as the modulus of an RSA key.
ansible: true
files:
  pb.yml: |
    - hosts: h1
      gather_facts: no
      tasks:
      - {huge: , register: key, no_log: true}
      - debug: {msg: "{{ key.modulus | string | length }} {{ (key.modulus | string)[-6:] }} {{ key.exponent + 1 }}"}
  library/huge.py: |
    #!/usr/bin/python
    from ansible.module_utils.basic import AnsibleModule
    AnsibleModule({}).exit_json(modulus=2 ** 4096 - 1, exponent=65537)
