# Reboots hosts; those with a member of a guarded cluster one at a time, all others in parallel.
#
#   quorate run reboot -i inventory/prod.yml
#
# reboot_if_pending  `true`: reboot only hosts whose packages ask for it (/run/reboot-required or `needs-restarting -r`)
# reboot_timeout     how many seconds a host may take to answer again; by default 600
#
# A host with a member reboots with the guard's permission, once the previous member has caught up. Jump hosts
# reboot last. The machine that quorate runs on is skipped, unless --limit names it. It then reboots last, a minute after the run.

- name: Find out which hosts to reboot, and in which order
  hosts: all
  gather_facts: false
  tasks:
    - name: Look at each host
      shell: |
        cat /proc/sys/kernel/random/boot_id
        echo "from ${SSH_CONNECTION%% *}"
        if command -v needs-restarting >/dev/null && ! needs-restarting -r >/dev/null 2>&1
        then echo pending; else echo current; fi
        hostname -I 2>/dev/null || hostname -i
      register: reboot_host
      changed_when: false

    - name: Check whether a reboot is pending
      stat:
        path: /run/reboot-required
      register: reboot_asked

    - name: Look at the control machine
      command: cat /proc/sys/kernel/random/boot_id
      delegate_to: localhost
      become: false
      run_once: true
      register: reboot_control
      changed_when: false

    - name: Collect the results
      set_fact:
        reboot_lines: "{{ reboot_host.stdout_lines if reboot_host.stdout_lines | default([]) | length > 3 else ['', 'from', 'current', ''] }}"

    - name: Decide the order
      set_fact:
        reboot_is_jump_host: "{{ reboot_lines[3].split() | intersect(ansible_play_hosts_all | map('extract', hostvars, ['reboot_lines', 1]) | map('replace', 'from ', '') | list) | length > 0 }}"
        reboot_is_control: "{{ reboot_lines[0] == reboot_control.stdout | default('-', true) }}"
        reboot_is_wanted: "{{ reboot_asked.stat.exists or reboot_lines[2] == 'pending' or not (reboot_if_pending | default(false) | bool) }}"

- name: Reboot the hosts
  hosts: all
  gather_facts: false
  become: true
  tasks:
    - name: Reboot
      reboot:
        reboot_timeout: "{{ reboot_timeout | default(600) }}"
      when: reboot_is_wanted and not reboot_is_jump_host and not reboot_is_control

- name: Reboot the jump hosts
  hosts: all
  gather_facts: false
  serial: 1
  become: true
  tasks:
    - name: Reboot
      reboot:
        reboot_timeout: "{{ reboot_timeout | default(600) }}"
      when: reboot_is_wanted and reboot_is_jump_host and not reboot_is_control

- name: Reboot the machine that quorate runs on
  hosts: all
  gather_facts: false
  become: true
  tasks:
    - name: Reboot
      reboot:
      when: reboot_is_wanted and reboot_is_control and inventory_hostname in (ansible_limit | default('')).split(',')
