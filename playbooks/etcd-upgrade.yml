# Upgrades an etcd cluster to any later release, one member at a time.
#
#   quorate run etcd-upgrade -i inventory/prod.yml -e etcd_version=3.7.3 -e etcd_releases=./releases
#
# etcd_version    the release to go to; releases of minors in between are installed on the way
# etcd_releases   a folder with etcd's release archives and their SHA256SUMS
# etcd_backup_dir where backups are kept: a folder on the control machine (by default beside the runs), or s3://BUCKET/PREFIX
# accept_downtime `true` for clusters of one or two members, which are down while a member restarts
#
# docs/upgrade.md lists all variables. Before the first member is stopped, the first play has checked every host, staged the binaries and
# taken backups. A member that does not start with the new binary gets its old one back, and the run stops there. To continue, run it again.

- name: Check every host, stage the binaries, back up
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  vars: &rounds
    # The round before 3.6 that only takes snapshots is left out if no member's data has anything of the v2 store.
    etcd_skips_snapshot_round: >-
      {{ etcd_path | length > 1 and etcd_path[0].from == etcd_path[0].to and etcd_path[0].then == ['snapshot']
         and etcd_path[1].to.startswith('3.6.')
         and ansible_play_hosts_all | map('extract', hostvars) | rejectattr('etcd_v2_is_gone', 'defined') | list | length == 0 }}
  tasks:
    - name: Gather etcd facts
      etcd_facts:
        unit: "{{ etcd_unit | default('etcd') }}"

    - name: Plan the upgrade path
      etcd_path:
        version: "{{ etcd_version }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        binary: "{{ etcd_binary | default(omit) }}"
        binary_sha256: "{{ etcd_binary_sha256 | default(omit) }}"
        files: "{{ etcd_files | default([]) }}"
        rules: "{{ etcd_rules | default(omit) }}"
        rewrite_options: "{{ etcd_rewrite_options | default(true) }}"
        v2_data: "{{ etcd_v2_data | default('refuse') }}"
        accept_auth_hop: "{{ etcd_accept_auth_hop | default(false) }}"
      run_once: true

    - name: Preflight checks
      etcd_preflight:
        version: "{{ etcd_path[0].to }}"
        path: "{{ etcd_path }}"
        keep_v2: "{{ etcd_path[0].keep_v2 }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        binary: "{{ etcd_binary | default(omit) }}"
        binary_sha256: "{{ etcd_binary_sha256 | default(omit) }}"
        files: "{{ etcd_files | default([]) }}"
        rules: "{{ etcd_rules | default(omit) }}"
        rewrite_options: "{{ etcd_rewrite_options | default(true) }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        accept_auth_hop: "{{ etcd_accept_auth_hop | default(false) }}"

    - name: Stage the binaries
      etcd_stage:
        version: "{{ item.to }}"
        keep_v2: "{{ item.keep_v2 }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        binary: "{{ etcd_binary | default(omit) }}"
        binary_sha256: "{{ etcd_binary_sha256 | default(omit) }}"
        files: "{{ etcd_files | default([]) }}"
        rules: "{{ etcd_rules | default(omit) }}"
        rewrite_options: "{{ etcd_rewrite_options | default(true) }}"
        then: "{{ item.then }}"
      loop: "{{ etcd_path }}"
      loop_control:
        label: "{{ item.to }}"

    - name: Leave out a round that is not needed
      debug:
        msg: "not needed: {{ etcd_path[0].name }}, because the members' data has nothing of the v2 store"
      run_once: true
      when: etcd_skips_snapshot_round

    - name: Back up, verify and fetch the backup
      etcd_backup:
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        dest: "{{ etcd_backup_dir | default(omit) }}"
        keep: "{{ etcd_backup_keep | default(5) }}"
      when: etcd_roll.cluster_needed or etcd_path | length > 1

- name: Roll the members
  hosts: etcd
  become: true
  vars: *rounds
  rolling:
    guard: etcd
    order: leader_last
    rounds: "{{ etcd_path[1:] if etcd_skips_snapshot_round else etcd_path }}"
  tasks:
    - name: Back up before this hop
      etcd_backup:
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        dest: "{{ etcd_backup_dir | default(omit) }}"
        keep: "{{ etcd_backup_keep | default(5) }}"
      when: rolling_round.from != etcd_path[0].from

    - name: Stop, swap, start, catch up
      etcd_member:
        version: "{{ rolling_round.to }}"
        from: "{{ rolling_round.from }}"
        then: "{{ rolling_round.then }}"
        keep_v2: "{{ rolling_round.keep_v2 }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        binary: "{{ etcd_binary | default(omit) }}"
        binary_sha256: "{{ etcd_binary_sha256 | default(omit) }}"
        files: "{{ etcd_files | default([]) }}"
        rules: "{{ etcd_rules | default(omit) }}"
        rewrite_options: "{{ etcd_rewrite_options | default(true) }}"
        accept_downtime: "{{ accept_downtime | default(false) }}"
        start_timeout: "{{ etcd_start_timeout | default(omit) }}"
        catch_up_timeout: "{{ etcd_catch_up_timeout | default(omit) }}"

    - name: Wait for the new cluster version
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
        cluster_version: "{{ rolling_round.to }}"
        from: "{{ rolling_round.from }}"
      when: rolling_last

    - name: Prepare the next hop
      etcd_ready:
        unit: "{{ etcd_unit | default('etcd') }}"
        then: "{{ rolling_round.then }}"
      when: rolling_last and rolling_round.then | length > 0
