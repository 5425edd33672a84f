# Gives MariaDB the units of Percona XtraDB Cluster. The member starts in the unit `$1`.
systemctl disable --quiet --now mariadb
cd /usr/lib/systemd/system || exit
rm -f mysql.service mysqld.service /etc/init.d/mariadb
mv mariadb.service mysql.service
cp mysql.service mysql@.service
systemctl daemon-reload
systemctl enable --quiet mysql
systemctl start "$1"
