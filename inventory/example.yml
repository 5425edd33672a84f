# An example inventory: three etcd members behind a bastion. Copy it and fill in your own hosts. Keep the group name
# `etcd`, which the etcd playbooks use.
etcd:
  vars:
    ansible_user: ops
    ansible_become: true
    # The jump host. A ProxyJump in `~/.ssh/config` works too.
    ansible_ssh_common_args: -J ops@bastion.example.net
    # More jump hosts, for when the one above is unreachable. Write each one as for `ssh -J`.
    # quorate_fallback_jumps: [ops@bastion2.example.net]
  hosts:
    etcd1:
      ansible_host: 192.0.2.11
    etcd2:
      ansible_host: 192.0.2.12
    etcd3:
      ansible_host: 192.0.2.13
