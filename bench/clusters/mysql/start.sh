# Starts a server, which stays read-only until operator.sh adds it to the group.
set -e
if [ ! -d /data/db ]; then
  cat >/tmp/init.sql <<END
CREATE DATABASE test;
CREATE USER app IDENTIFIED BY '$MYSQL_PWD';
GRANT ALL ON *.* TO app;
END
  mysqld --initialize-insecure --user=root --datadir=/data/db --init-file=/tmp/init.sql
  sync /data /data/db
fi
rm -f /tmp/mysql.sock.lock
exec mysqld --user=root --datadir=/data/db --socket=/tmp/mysql.sock --mysqlx=OFF --skip-name-resolve \
  --server-id="${HOSTNAME#db}" --gtid-mode=ON --enforce-gtid-consistency=ON --super-read-only=ON \
  --plugin-load-add=group_replication.so \
  --group-replication-group-name=aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa \
  --group-replication-local-address="$HOSTNAME:33061" \
  --group-replication-group-seeds=db1:33061,db2:33061,db3:33061 \
  --group-replication-start-on-boot=OFF --group-replication-autorejoin-tries=0 \
  --group-replication-member-expel-timeout=0 --group-replication-unreachable-majority-timeout=5 \
  --group-replication-recovery-get-public-key=ON --group-replication-recovery-reconnect-interval=1 \
  --group-replication-consistency="$CONSISTENCY"
