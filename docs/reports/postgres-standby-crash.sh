#!/bin/sh
# After a crash, a PostgreSQL standby briefly serves a state older than a commit that it acknowledged (remote_apply).
# This is designed behaviour: see postgres-standby-crash.md.
#
#     sh postgres-standby-crash.sh
#
# Needs the PostgreSQL programs in PATH, and must not run as root. Works in a new directory, on ports 54101 and 54102.
set -eu
dir=$(mktemp -d)
export PGUSER=postgres PGHOST=127.0.0.1 PGDATABASE=postgres
sql() { psql --port "$1" --no-psqlrc --quiet --tuples-only --no-align --command "$2"; }
start() {
  pg_ctl start --silent --no-wait --pgdata "$dir/$1" --log "$dir/$1.log" \
    --options "-c port=$2 -c listen_addresses=127.0.0.1 -c unix_socket_directories="
  until sql "$2" 'SELECT 1' >"$dir/first" 2>&1; do :; done
}
stop() {
  for node in standby primary; do pg_ctl stop --silent --mode immediate --pgdata "$dir/$node"; done
  rm -rf "$dir"
}
trap stop EXIT

PGPASSWORD=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
export PGPASSWORD
echo "$PGPASSWORD" >"$dir/password"
initdb --pgdata "$dir/primary" --username postgres --auth scram-sha-256 --pwfile "$dir/password" >"$dir/initdb.log"
start primary 54101
pg_basebackup --pgdata "$dir/standby" --write-recovery-conf --checkpoint fast --dbname port=54101
start standby 54102
echo "PostgreSQL $(sql 54101 'SHOW server_version')"
sql 54101 "ALTER SYSTEM SET synchronous_standby_names = '*'"
sql 54101 'SELECT pg_reload_conf()' >"$dir/reload"
until [ "$(sql 54101 'SELECT sync_state FROM pg_stat_replication')" = sync ]; do :; done
export PGOPTIONS='-c synchronous_commit=remote_apply'
sql 54101 'CREATE TABLE t AS SELECT 0 AS n'

n=0
for how in fast immediate; do
  # Something to replay, so that one can look while it lasts.
  sql 54101 "CREATE TABLE other_$how AS SELECT repeat('x', 500) FROM generate_series(1, 200000)"
  n=$((n + 1))
  sql 54101 "UPDATE t SET n = $n"
  echo "n = $n is committed; the standby shows n = $(sql 54102 'SELECT n FROM t')"
  pg_ctl stop --silent --mode "$how" --pgdata "$dir/standby"
  start standby 54102
  seen=
  until [ "$seen" = "$n" ]; do
    now=$(sql 54102 'SELECT n FROM t')
    [ "$now" = "$seen" ] || echo "  after a stop in mode $how it shows n = $now"
    seen=$now
  done
done
