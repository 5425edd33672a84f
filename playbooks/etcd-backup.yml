# Backs up every running member, and fetches each backup once it has been opened and verified.
#
#   quorate run etcd-backup -i inventory/prod.yml
#
# etcd_backup_dir   where backups are kept: a folder on the control machine (by default beside the runs), or s3://BUCKET/PREFIX
# etcd_backup_keep  how many backups of each host are kept; by default 5
# etcd_unit, etcd_releases, and the variables for authentication and TLS: see docs/upgrade.md
#
# A member that is down cannot be backed up. The run then backs up the others, names that member and exits with 11. An alarm such as NOSPACE
# does not prevent backups, but the run exits with 11 because of it. docs/backup.md describes backups and how to restore them.

- name: Back up
  hosts: etcd
  gather_facts: false
  become: true
  tasks:
    - name: Back up, verify and fetch the backup
      etcd_backup:
        unit: "{{ etcd_unit | default('etcd') }}"
        releases: "{{ etcd_releases | default(omit) }}"
        dest: "{{ etcd_backup_dir | default(omit) }}"
        keep: "{{ etcd_backup_keep | default(5) }}"

    # Last, since a backup is wanted most when the cluster is not healthy.
    - name: All members healthy and in agreement
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
      run_once: true
