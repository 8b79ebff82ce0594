#!/bin/sh
# PostgreSQL commits three SERIALIZABLE transactions that no serial order explains. This test for its bug #20000 uses
# the same schedule: https://www.postgresql.org/message-id/attachment/211332/bug20000-ssi-isolation-test-only.patch
#
#     sh postgres-serializable.sh
#
# Needs the PostgreSQL programs in PATH and dblink, and must not run as root. Works in a new directory, on port 54103.
set -eu
dir=$(mktemp -d)
export PGUSER=postgres PGHOST=127.0.0.1 PGPORT=54103 PGDATABASE=postgres
trap 'pg_ctl stop --silent --mode immediate --pgdata "$dir/data"; rm -rf "$dir"' EXIT
PGPASSWORD=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
export PGPASSWORD
echo "$PGPASSWORD" >"$dir/password"
initdb --pgdata "$dir/data" --username postgres --auth scram-sha-256 --pwfile "$dir/password" >"$dir/initdb.log"
pg_ctl start --silent --wait --pgdata "$dir/data" --log "$dir/log" --options "-c port=$PGPORT \
  -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c max_locks_per_transaction=5000"

psql --no-psqlrc --quiet --tuples-only --no-align <<'SQL'
SELECT 'PostgreSQL ' || current_setting('server_version');
SET client_min_messages = warning;
CREATE EXTENSION dblink;
CREATE TABLE a (n int);
CREATE TABLE b (n int);

CREATE FUNCTION three(meanwhile boolean) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  seen_a int;
  seen_b int;
BEGIN
  PERFORM dblink_connect(name, 'dbname=postgres') FROM unnest(ARRAY['writer', 'pivot', 'reader']) name;
  PERFORM dblink_exec('writer', 'TRUNCATE a, b; INSERT INTO a VALUES (0); INSERT INTO b VALUES (0)');
  PERFORM dblink_exec(name, 'BEGIN ISOLATION LEVEL SERIALIZABLE') FROM unnest(ARRAY['writer', 'pivot']) name;

  PERFORM * FROM dblink('pivot', 'SELECT n FROM a') AS _(n int); -- 0
  PERFORM dblink_exec('pivot', 'UPDATE b SET n = 1');
  PERFORM dblink_exec('writer', 'UPDATE a SET n = 1');
  -- So many locks take the writer some time to release, after others see that it has committed.
  PERFORM * FROM dblink('writer', 'SELECT count(pg_advisory_xact_lock(i)) FROM generate_series(1, 200000) i') AS _(n int);
  PERFORM dblink_send_query('writer', 'COMMIT');
  LOOP
    PERFORM dblink_exec('reader', 'BEGIN ISOLATION LEVEL SERIALIZABLE');
    SELECT n INTO seen_a FROM dblink('reader', 'SELECT n FROM a') AS _(n int);
    EXIT WHEN seen_a = 1;
    PERFORM dblink_exec('reader', 'ROLLBACK');
  END LOOP;

  IF meanwhile THEN PERFORM dblink_exec('pivot', 'COMMIT'); END IF;
  WHILE dblink_is_busy('writer') = 1 LOOP PERFORM pg_sleep(0.001); END LOOP;
  IF NOT meanwhile THEN PERFORM dblink_exec('pivot', 'COMMIT'); END IF;

  SELECT n INTO seen_b FROM dblink('reader', 'SELECT n FROM b') AS _(n int);
  PERFORM dblink_exec('reader', 'COMMIT');
  PERFORM dblink_disconnect(name) FROM unnest(dblink_get_connections()) name;
  RETURN format('all commit; the pivot read a = 0 and wrote b = 1, the reader read a = %s and b = %s', seen_a, seen_b);
EXCEPTION WHEN serialization_failure THEN
  PERFORM dblink_disconnect(name) FROM unnest(dblink_get_connections()) name;
  RETURN 'refused: ' || SQLERRM;
END $$;

SELECT 'The pivot commits after the writer has: ' || three(meanwhile => false);
SELECT 'The pivot commits while the writer still does: ' || three(meanwhile => true);
SQL
