# Sets up a new etcd cluster on the hosts of an inventory, from a release archive.
#
#   quorate run etcd-new -i inventory/new.yml -e etcd_version=3.6.16 -e etcd_releases=./releases
#
# etcd_version       the release
# etcd_releases      a folder with etcd's release archives and their SHA256SUMS
# etcd_address       a host variable: the IP address at which members and clients reach the host; by default `ansible_host`
# etcd_certificates  a folder with `ca.crt`, and `HOST.crt` and `HOST.key` for each host: members and clients then use TLS
# etcd_options       a mapping of more options of etcd, such as `{quota-backend-bytes: 8589934592}`
#
# A host that already has etcd, or data of etcd, is refused before anything is changed there. The unit is etcd.service, its options are in
# /etc/default/etcd, its data is in /var/lib/etcd. A run that was interrupted can be repeated.

- name: Set up the members
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  vars:
    address: "{{ etcd_address | default(ansible_host | default(inventory_hostname)) }}"
    at: "{{ '[' ~ address ~ ']' if ':' in address else address }}"
    scheme: "{{ 'https' if etcd_certificates is defined else 'http' }}"
    cluster: >-
      {% for host in ansible_play_hosts_all %}{% set a = hostvars[host].etcd_address | default(hostvars[host].ansible_host | default(host))
      %}{{ host }}={{ scheme }}://{{ '[' ~ a ~ ']' if ':' in a else a }}:2380{{ '' if loop.last else ',' }}{% endfor %}
    own:
      name: "{{ inventory_hostname }}"
      listen-peer-urls: "{{ scheme }}://{{ at }}:2380"
      initial-advertise-peer-urls: "{{ scheme }}://{{ at }}:2380"
      listen-client-urls: "{{ scheme }}://{{ at }}:2379,{{ scheme }}://127.0.0.1:2379"
      advertise-client-urls: "{{ scheme }}://{{ at }}:2379"
      initial-cluster: "{{ cluster | trim }}"
      initial-cluster-state: new
      initial-cluster-token: "{{ ansible_play_hosts_all | join('-') }}"
  tasks:
    - name: Check the address
      assert:
        that: address is match('[0-9a-fA-F.:]+$')
        fail_msg: "{{ inventory_hostname }} needs the variable `etcd_address` with its IP address, since `{{ address }}` is a name"

    - name: Set up etcd
      etcd_install:
        version: "{{ etcd_version }}"
        releases: "{{ etcd_releases }}"
        certificates: "{{ etcd_certificates | default(omit) }}"
        options: "{{ etcd_options | default({}) | combine(own) }}"

    - name: Start the members
      systemd:
        name: etcd
        state: started
        enabled: true
        daemon_reload: true
        # A member is ready only once a quorum has started.
        no_block: true

- name: Check the cluster
  hosts: etcd
  gather_facts: false
  become: true
  tasks:
    - name: All members healthy and in agreement
      etcd_health:
        timeout: 60
      run_once: true
      when: not ansible_check_mode
