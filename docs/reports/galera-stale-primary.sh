#!/bin/sh
# Galera makes a stale node the primary component, and committed rows disappear from the cluster.
#
#     sh galera-stale-primary.sh [control]
#
# Node 3 is cut off, nodes 1 and 2 commit three rows, and then both crash and restart. In the control run, node 3
# catches up first. Needs mariadb-server, galera-4 and rsync, and must not run as root. Works in a new directory, on
# ports 24211 to 24243. Exits with 1 if rows were lost.
set -eu
PATH=$PATH:/usr/sbin
provider=${GALERA:-/usr/lib/galera/libgalera_smm.so}
dir=$(mktemp -d)
trap 'kill -KILL $(cat "$dir"/*.pid) 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM

# Usage: start NODE [ARGUMENT]
start() {
  mariadbd --defaults-file="$dir/$1.cnf" ${2:-} >>"$dir/$1.log" 2>&1 &
  echo $! >"$dir/$1.pid"
}

# Recovers the node's position first, as the packaged galera_recovery script does.
restart() {
  position=$(mariadbd --defaults-file="$dir/$1.cnf" --wsrep-recover 2>&1 | sed -n 's/.*Recovered position: *//p')
  start "$1" "--wsrep-start-position=$position"
}

signal() { kill "-$1" "$(cat "$dir/$2.pid")"; }
sql() { mariadb --no-defaults --socket="$dir/$1.sock" --user="$(id -un)" --connect-timeout=2 -Nse "$2"; }

# Usage: await NODE STATUS_VARIABLE VALUE
await() {
  for _ in $(seq 120); do
    [ "$(sql "$1" "SHOW STATUS LIKE '$2'" 2>/dev/null | cut -f2)" = "$3" ] && return
    sleep 0.5
  done
  echo "node $1: $2 did not become $3" >&2
  tail -n 20 "$dir/$1.log" >&2
  exit 2
}

for node in 1 2 3; do
  cat >"$dir/$node.cnf" <<END
[mariadbd]
datadir=$dir/$node
socket=$dir/$node.sock
bind-address=127.0.0.1
port=2421$node
binlog-format=ROW
innodb-flush-log-at-trx-commit=1
wsrep-on=ON
wsrep-provider=$provider
wsrep-provider-options=gmcast.listen_addr=tcp://127.0.0.1:2422$node;ist.recv_addr=127.0.0.1:2423$node
wsrep-cluster-address=gcomm://127.0.0.1:24221,127.0.0.1:24222,127.0.0.1:24223
wsrep-node-address=127.0.0.1:2422$node
wsrep-sst-receive-address=127.0.0.1:2424$node
END
  mariadb-install-db --no-defaults --datadir="$dir/$node" --skip-test-db --auth-root-socket-user="$(id -un)" >/dev/null
  start $node "$([ $node != 1 ] || echo --wsrep-new-cluster)"
  await $node wsrep_local_state_comment Synced
done

sql 1 'CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY); INSERT INTO shop.orders VALUES (1)'
signal STOP 3
await 1 wsrep_cluster_size 2
for id in 2 3 4; do sql 1 "INSERT INTO shop.orders VALUES ($id)"; done
rows='SET wsrep_sync_wait = 15; SELECT GROUP_CONCAT(id ORDER BY id) FROM shop.orders'
echo "committed on nodes 1 and 2: $(sql 2 "$rows")"

if [ "${1:-}" = control ]; then
  signal CONT 3
  await 1 wsrep_cluster_size 3
  await 3 wsrep_local_state_comment Synced
fi
signal KILL 1
signal KILL 2
signal CONT 3
await 3 wsrep_cluster_status non-Primary
restart 1
restart 2
await 3 wsrep_local_state_comment Synced

grep -h 'Reversing history' "$dir"/*.log || true
found=$(sql 3 "$rows")
echo "read from node 3 in the new primary component: $found"
[ "$found" = 1,2,3,4 ]
