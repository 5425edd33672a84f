# Restores a whole etcd cluster from one backup. Everything written since then is lost.
#
#   quorate run etcd-restore -i inventory/prod.yml -e backup=FOLDER -e confirm=CLUSTER
#   quorate run etcd-restore -i inventory/prod.yml -e backup=FILE -e confirm=SHA256
#
# backup      the folder of one host's backup, which etcd-backup prints at its end. It holds manifest.json, copy.tar (2.x) or snapshot.db (3.x), and
#             v2-keys.json if the v2 store had keys. Or a file made by `etcdctl snapshot save` of 3.0 or later. Both may be in an S3 store: s3://…
# confirm     the cluster's ID in manifest.json, or the SHA-256 of the file, as a confirmation. Without it, the run prints what would be lost
# etcd_user, etcd_password  for a cluster with authentication: the login at the time of the backup
# etcd_releases  a folder with release archives, if the tool for the snapshot's minor is not beside etcd: etcdctl for 3.0 to 3.5, etcdutl from 3.6 on
# etcd_unit   see docs/upgrade.md
#
# Stop etcd on every host first. The guard lets only one member stop, so turn it off for this command:
#
#   quorate exec etcd -i inventory/prod.yml -b -e quorate_guard=none -- systemctl stop etcd
#
# The restore needs all hosts, so --limit is refused: a member left out would continue as a second cluster of the same name.
#
# Old data is never deleted. It is moved to DATA.before-RUN, or, if the data directory is a mount point, to member.before-RUN inside it. A
# log on a disk of its own (wal-dir) is moved to WAL.before-RUN, or from a mount point to the data's disk, as ….before-RUN-wal. To continue
# an interrupted restore, stop etcd on every host as above, and run the playbook again: it starts from the beginning.
#
# The v3 store comes from the snapshot. Keys of the v2 store of 3.0 to 3.5 are written back once the cluster serves; a key with a TTL gets
# its full TTL again. Clients that are back by then may write at the same time, and what they write is kept. Users and roles of the v2 store
# are not in the backup.
#
# Clients that watch keys must not keep old values. From 3.4.27, 3.5.10 and 3.6.0 on, the revisions of the restored cluster are raised by a
# billion and older ones are marked as compacted, so watching clients are told to read again. For older releases, 2.x and the v2 store, the
# run says that such clients must be restarted.
#
# More in docs/backup.md.

- name: Check the backup
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the backup and the confirmation
      etcd_backup_check:
        backup: "{{ backup }}"
        confirm: "{{ confirm | default('') }}"
      run_once: true

- name: Check that everything is stopped
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  tasks:
    - name: Check that etcd is stopped on every host
      etcd_restore:
        backup: "{{ backup }}"
        confirm: "{{ confirm | default('') }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        phase: check
      run_once: true

- name: Restore
  hosts: etcd
  gather_facts: false
  any_errors_fatal: true
  become: true
  serial: 1
  tasks:
    - name: Restore the member
      etcd_restore:
        backup: "{{ backup }}"
        confirm: "{{ confirm | default('') }}"
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"

- name: Finish
  hosts: etcd
  gather_facts: false
  become: true
  tasks:
    - name: All members healthy and in agreement
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
      run_once: true
