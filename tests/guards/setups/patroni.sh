# A cluster of Patroni whose PostgreSQL has its socket in another folder, and lets in only those who have a password. With `main`, it runs in
# patroni.service. With `standby`, it runs in an instance on other ports, gets its log from an archive only, and its API wants TLS and a login.
address=10.78.0.1$(hostname | tr -dc 0-9)
release=$(ls /usr/lib/postgresql)
if [ "$1" = main ]; then
    pg_dropcluster --stop "$release" main
    unit=patroni file=config offset=0 api='' standby=''
else
    unit=patroni@$1 file=$1 offset=1
    api=', certfile: /etc/lab.pem, cafile: /etc/lab.pem, authentication: {username: admin, password: of-admin}'
    standby=', standby_cluster: {restore_command: "false", create_replica_methods: [copy]}'
    case $address in *1) port=5432 ;; *) port=5433 ;; esac
    printf '#!/bin/sh\nPGPASSWORD=of-copier exec pg_basebackup -c fast -U copier -h 10.78.0.11 -p %s -D %s\n' $port "/var/lib/postgresql/$1" >/usr/local/bin/copy
    chmod +x /usr/local/bin/copy
fi
cat >"/etc/patroni/$file.yml" <<END
scope: $1
name: node-$(hostname | tr -dc 0-9)
restapi: {listen: "$address:$((8008 + offset))", connect_address: "$address:$((8008 + offset))"$api}
etcd3: {hosts: "10.78.0.11:2379,10.78.0.12:2379,10.78.0.13:2379"}
bootstrap:
  dcs: {loop_wait: 2$standby}
postgresql:
  listen: $address:$((5432 + offset))
  connect_address: $address:$((5432 + offset))
  data_dir: /var/lib/postgresql/$1
  bin_dir: /usr/lib/postgresql/$release/bin
  pgpass: /var/lib/postgresql/$1.pgpass
  basebackup: {checkpoint: fast}
  copy: {command: /usr/local/bin/copy, no_leader: true}
  authentication: {superuser: {username: postgres, password: of-postgres}, replication: {username: copier, password: of-copier}}
  parameters: {unix_socket_directories: '..', shared_buffers: 16MB}
  pg_hba: [host replication copier 0.0.0.0/0 md5, host all all 0.0.0.0/0 md5]
END
install -d -m 700 -o postgres -g postgres "/var/lib/postgresql/$1"
systemctl enable --quiet --now "$unit"
# The others copy from the first one.
timeout 120 sh -c "until patronictl -c /etc/patroni/$file.yml list | grep -qE 'Leader.*(running|recovery)'; do sleep 1; done"
