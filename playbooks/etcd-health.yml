# Checks the health of an etcd cluster of any release from 2.0.3 to 3.7. Changes nothing.
#
#   quorate run etcd-health -i inventory/prod.yml
#
# etcd_health_timeout   how many seconds the cluster may take to settle; by default 20
# etcd_certificate_days  warn about certificates that expire within this many days; by default 30
# etcd_fail_on_certificates  `true`: exit with 9 if there is such a warning
# etcd_unit, and the variables for authentication and TLS: see docs/upgrade.md
#
# Every member is asked through its own host. The cluster is healthy (exit 0) when all members answer without an alarm, answer reads through
# raft, agree on leader, term and member list, and none lags behind. The member list must match the inventory. Other exit codes: 11, a
# member is unhealthy and the quorum holds; 12, the quorum is lost or not known to hold; 4, a host is unreachable or a member cannot be
# asked, so its health is not known.

- name: Health
  hosts: etcd
  gather_facts: false
  become: true
  tasks:
    # This task reports what is wrong with each member. The next one judges the cluster, and decides the exit code.
    - name: Gather etcd facts
      etcd_facts:
        unit: "{{ etcd_unit | default('etcd') }}"
      ignore_errors: true

    - name: All members healthy and in agreement
      etcd_health:
        unit: "{{ etcd_unit | default('etcd') }}"
        timeout: "{{ etcd_health_timeout | default(20) }}"
      run_once: true

    - name: Check for certificates that expire soon
      etcd_certificates:
        unit: "{{ etcd_unit | default('etcd') }}"
        days: "{{ etcd_certificate_days | default(30) }}"
        fail: "{{ etcd_fail_on_certificates | default(false) }}"
