note: "`synchronize` gives rsync the options that Ansible gives it, and finds a relative source in `files`."
ansible: true
returns: [cmd]
files:
  bin/rsync: |
    #!/bin/sh
    # Stands in for rsync: copies the folder, and says so as rsync does.
    for last; do source=${dest-} dest=$last; done
    [ -e "$dest/file" ] && exit 0
    mkdir -p "$dest" && cp "$source/file" "$dest/" && echo '<<CHANGED>>>f+++++++++ file'
  from/file: text
  files/site/file: text
  pb.yml: |
    - hosts: h1
      gather_facts: false
      tasks:
        - file: {path: "{{ playbook_dir }}/bin/rsync", mode: "0755"}
        - ansible.posix.synchronize: {src: "{{ playbook_dir }}/from/", dest: "{{ playbook_dir }}/to", rsync_opts: ["--exclude=.git"]}
          environment: {PATH: "{{ playbook_dir }}/bin:/usr/bin:/bin"}
        - ansible.posix.synchronize:
            {src: site/, dest: other, archive: false, recursive: true, times: true, compress: false, delay_updates: false, delete: true, checksum: true,
             copy_links: true, dirs: true, existing_only: true, partial: true, rsync_timeout: 9}
          environment: {PATH: "{{ playbook_dir }}/bin:/usr/bin:/bin"}
        - ansible.posix.synchronize: {src: from/, dest: third/, owner: false, group: false, mode: pull}
          environment: {PATH: "{{ playbook_dir }}/bin:/usr/bin:/bin"}
runs: [[], []]
