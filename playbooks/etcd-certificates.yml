# Renews the certificates of all members, or moves a cluster to a new authority.
#
#   quorate run etcd-certificates -i inventory/prod.yml -e etcd_certificates=./issued
#
# etcd_certificates  a folder with `ca.crt`, and `HOST.crt` and `HOST.key` for each host, by its name in the inventory. If peers have certificates
#                    of their own, they are `HOST-peer.crt` and `HOST-peer.key`, signed by `peer-ca.crt`. If the folder has the authority's
#                    key, `ca.key`, certificates that are missing there or expire within a month are issued for a year
# round              `renew`, the default, replaces certificates and keys. For a new authority, run three rounds:
#                    `trust`  members trust the new authority beside the old one. Before the next round, make clients trust it too
#                    `renew`  members get certificates of the new authority. Before the next round, give clients theirs
#                    `drop`   members trust only the new authority, and refuse clients with old certificates
# accept_downtime    `true` if certificates have already expired: all members then restart at once. Clusters of one or two members need it too
# etcd_unit, etcd_start_timeout, etcd_catch_up_timeout, and the variables for authentication and TLS: see docs/upgrade.md
#
# Every file is checked before anything is changed: names, addresses, usage, authority and key. etcd 3.2.19, 3.3.4 and later read new certificates
# without a restart. Otherwise, and after a change of authorities, members restart one at a time. Old files stay as FILE.quorate-before.

- name: Check the files and the cluster
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  tasks:
    - name: Check the new files
      etcd_renew:
        unit: "{{ etcd_unit | default('etcd') }}"
        certificates: "{{ etcd_certificates }}"
        round: "{{ round | default('renew') }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        phase: check
      register: renewal

    - name: Show why nothing is renewed
      debug:
        msg: "{{ renewal.stays | join('; ') }}"
      when: renewal.stays | length > 0

    - name: Show what clients need
      debug:
        msg: >-
          {{ {'trust': 'clients need nothing new in this round; make them trust the new authority before the next one',
              'renew': 'clients must trust the authority of the new certificates by now',
              'drop': 'clients need certificates of the new authority by now'}[round | default('renew')] }}
      run_once: true

- name: Replace certificates that have expired
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  tasks:
    - name: Replace them on all hosts at once
      etcd_renew:
        unit: "{{ etcd_unit | default('etcd') }}"
        certificates: "{{ etcd_certificates }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        phase: together
      when: ansible_play_hosts_all | map('extract', hostvars, ['renewal', 'expired']) | select | list | length > 0

- name: Check the cluster
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  tasks:
    - name: All members healthy and in agreement
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
        timeout: 60
      run_once: true
      # A check run has replaced nothing.
      when: not (ansible_check_mode and ansible_play_hosts_all | map('extract', hostvars, ['renewal', 'expired']) | select | list | length > 0)

- name: Replace the files
  hosts: etcd
  become: true
  rolling:
    guard: etcd
    order: leader_last
    rounds: "{{ [] if ansible_check_mode and ansible_play_hosts_all | map('extract', hostvars, ['renewal', 'expired']) | select | list | length > 0 else [round | default('renew')] }}"
  tasks:
    - name: Replace the member's files
      etcd_renew:
        unit: "{{ etcd_unit | default('etcd') }}"
        certificates: "{{ etcd_certificates }}"
        round: "{{ round | default('renew') }}"
      register: renewed

    - name: Stop, start, catch up
      etcd_restart:
        unit: "{{ etcd_unit | default('etcd') }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        start_timeout: "{{ etcd_start_timeout | default(omit) }}"
        catch_up_timeout: "{{ etcd_catch_up_timeout | default(omit) }}"
      when: renewed.restart

- name: Check the result
  hosts: etcd
  gather_facts: false
  become: true
  tasks:
    - name: All members healthy and in agreement
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
      run_once: true
      when: not (ansible_check_mode and ansible_play_hosts_all | map('extract', hostvars, ['renewal', 'expired']) | select | list | length > 0)

    - name: Show when certificates expire
      etcd_certificates:
        unit: "{{ etcd_unit | default('etcd') }}"
