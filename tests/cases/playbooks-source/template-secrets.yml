note: The filters `vault` and `unvault`, and the test `vault_encrypted`.
runs: [[--vault-password-file, password]]
files:
  password: open sesame
  pb.yml: |
    - hosts: h1
      gather_facts: false
      vars:
        sealed: !vault |
          $ANSIBLE_VAULT;1.1;AES256
          39353366313532363135376634326431633131376138633963373637376533383831376565656564
          3263386334636162366666343761643137336436393439300a633564303138373063343365386335
          61353730633466353631646232656638323534356632316564326535646566393663333636396135
          6330386333303930610a623734356530653564623065386530663664626333363864393935393537
          65353333353530383265393636343233373765616332306637393063653934393165
        foreign: !vault |
          $ANSIBLE_VAULT;1.1;AES256
          62343034636461376461383538643461383836633539316466313332353434656336333634636534
          3732393335643432333131663834383134343435383466380a386361306265633762346539373763
          35613662376364623535363861303939396635616235373061343638613332353839343735356131
          6566333565316364390a623931633064666230316464616533636435313032313766613635626437
          61396661373861666235626663396362633165356330613965386665396561353539
        through: "{{ sealed }}"
      tasks:
        - debug: {msg: ["{{ sealed is vault_encrypted }}", "{{ through is vault_encrypted }}", "{{ inventory_hostname is vault_encrypted }}"]}
        - debug: {msg: ["{{ foreign is vault_encrypted }}", "{{ foreign | unvault('another word') | length }}"]}
        - debug: {msg: ["{{ 'some data' | vault('a password', salt='salt') }}", "{{ 'other data' | vault('a password') | unvault('a password') | length }}"]}
        - debug: {msg: ["{{ {'a': through} | to_yaml(vault_behavior='redact') }}", "{{ [sealed] | to_yaml(vault_behavior='keep_encrypted') }}"]}
        - debug: {msg: "{{ ('a ' ~ ('hidden word' | register_secret) ~ ' b') | mask_secrets('***') }}"}
