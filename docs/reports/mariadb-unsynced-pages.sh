#!/bin/sh
# A MariaDB server that is killed and later loses power drops a committed row: see mariadb-unsynced-pages.md.
#
#     sudo sh mariadb-unsynced-pages.sh [control] [direct] [compressed]
#
# Needs mariadbd, mariadb-install-db, mariadb, strace, mkfs.ext4 and a loop device. Works in a new directory, without a port.
# With `control`, the file system is synced before the power loss. With `direct`, the server uses its default,
# O_DIRECT. With `compressed`, the table has compressed pages of 2 KiB.
set -eu
PATH=$PATH:/usr/sbin
dir=$(mktemp -d)
# Servers that share a temporary directory remove each other's files.
export TMPDIR="$dir"
has() { case " $arguments " in *" $1 "*) ;; *) return 1 ;; esac }
arguments=$*
if has direct; then method=O_DIRECT; else method=fsync; fi
if has compressed; then options='ROW_FORMAT=COMPRESSED KEY_BLOCK_SIZE=2'; else options=; fi

await() {
  for _ in $(seq 300); do "$@" >/dev/null 2>&1 && return || sleep 0.1; done
  echo "Timed out: $*" >&2 && exit 1
}
sql() { mariadb --no-defaults --socket="$dir/socket" --batch --skip-column-names --execute="$1"; }
start() {
  mariadbd --no-defaults --user=root --datadir="$dir/data/db" --socket="$dir/socket" --skip-networking \
    --innodb-log-file-size=16M --innodb-flush-method=$method >"$dir/log" 2>&1 &
  pid=$!
  await sql 'SELECT 1'
}
await_exit() { wait "$pid" 2>/dev/null || true; pid=; }
crash() { kill -9 "$pid" && await_exit; }
# The page cleaner does the same by itself, whenever enough pages are dirty or the redo log fills up.
flush_pages() { sql 'SET GLOBAL innodb_max_dirty_pages_pct = 0'; }
is_checkpointed() {
  [ "$(sql "SELECT variable_value < 100 FROM information_schema.global_status WHERE variable_name = 'innodb_checkpoint_age'")" = 1 ]
}
checkpoint() { flush_pages && await is_checkpointed && sql 'SET GLOBAL innodb_max_dirty_pages_pct = DEFAULT'; }
show() { echo "the table has $(sql 'SELECT GROUP_CONCAT(id) FROM app.t')"; }
clean() {
  [ -z "${pid-}" ] || crash || true
  umount "$dir/data" || true
  rm -rf "$dir"
}
trap clean EXIT
trap 'exit 130' INT TERM

mkdir "$dir/data"
truncate -s 512M "$dir/disk" && mkfs.ext4 -q "$dir/disk" && mount -o loop "$dir/disk" "$dir/data"
mariadb-install-db --no-defaults --datadir="$dir/data/db" --innodb-log-file-size=16M >"$dir/log" 2>&1
start
echo "MariaDB $(sql 'SELECT VERSION()'), innodb_flush_method=$method"
sql "CREATE DATABASE app; CREATE TABLE app.t (id INT PRIMARY KEY) ENGINE=InnoDB $options; INSERT INTO app.t VALUES (1)"
checkpoint
sync -f "$dir/data"
sql 'INSERT INTO app.t VALUES (2)'
echo "rows 1 and 2 are committed"

# The server dies at its next sync of the table's file, which is not executed.
strace -f -o /dev/null -P "$dir/data/db/app/t.ibd" -e trace=fsync,fdatasync -e inject=fsync,fdatasync:error=EIO:signal=KILL \
  -p "$pid" 2>"$dir/strace.log" &
await grep -q attached "$dir/strace.log"
flush_pages 2>/dev/null || true
await_exit
echo "the server is killed before it syncs the table's pages, and restarts"
start && show
checkpoint
echo "a checkpoint completes"

# A copy of the disk image has exactly the blocks that the kernel has written.
crash
! has control || sync -f "$dir/data"
cp --sparse=always "$dir/disk" "$dir/disk-after" && umount "$dir/data" && mount -o loop "$dir/disk-after" "$dir/data"
echo "the server loses power, and restarts"
start && show
