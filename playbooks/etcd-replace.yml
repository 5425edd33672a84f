# Replaces a member whose host or data is lost.
#
#   quorate run etcd-replace -i inventory/prod.yml -e member=etcd2 -e host=etcd4 -e etcd_releases=./releases --limit '!etcd2'
#
# member  the member to remove, by its name or ID
# host    the new member's host, which is in the inventory's group `etcd` already. It may be the old host, once it is empty
#
# The old host need not answer: leave it out with --limit. The variables of `etcd-add` apply; clusters with TLS need `etcd_certificates`.
# The new host is checked and prepared before the old member is removed. More in docs/members.md.

- name: Check the hosts
  hosts: etcd
  gather_facts: false
  tasks:
    - name: Check that the old host is left out
      assert:
        that: member == host or member not in ansible_play_hosts_all
        fail_msg: "leave out the old host, whose etcd will be stopped: --limit '!{{ member }}'"
      run_once: true

- import_playbook: etcd-add.yml
