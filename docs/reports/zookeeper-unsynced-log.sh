#!/bin/sh
# A ZooKeeper follower that is killed and later loses power drops an acknowledged write: see zookeeper-unsynced-log.md.
#
#     sudo CLASSPATH='apache-zookeeper-3.9.6-bin/lib/*' sh zookeeper-unsynced-log.sh [control] [same-epoch] [new-log]
#
# Needs java, strace, mkfs.ext4 and a loop device. Works in a new directory, on ports 24101 to 24123 of 127.0.0.1.
# With `control`, the file system is synced before the power loss. With `same-epoch`, the leader is not restarted.
# With `new-log`, the unsynced transaction is the first one in its log.
set -eu
export CLASSPATH="${CLASSPATH:-/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar}"
dir=$(mktemp -d)
java="java -XX:TieredStopAtLevel=1 -XX:-UsePerfData"
has() { case " $arguments " in *" $1 "*) ;; *) return 1 ;; esac }
arguments=$*

await() {
  for _ in $(seq 600); do "$@" 2>/dev/null && return || sleep 0.1; done
  echo "Timed out: $*" >&2 && exit 1
}
mode() { $java org.apache.zookeeper.client.FourLetterWordMain 127.0.0.1 "2410$1" srvr 2>/dev/null | sed -n 's/^Mode: //p'; }
alive() { kill -0 "$(cat "$dir/$1.pid")" 2>/dev/null; }
stopped() { ! alive "$1"; }
settled() { stopped "$1" || [ -n "$(mode "$1")" ]; }
start() {
  $java org.apache.zookeeper.server.quorum.QuorumPeerMain "$dir/$1.cfg" >"$dir/$1.log" 2>&1 3>&- &
  echo $! >"$dir/$1.pid"
}
crash() { kill -9 "$(cat "$dir/$1.pid")" && wait "$(cat "$dir/$1.pid")" 2>/dev/null || true; }
# All writes use one session, because opening a session is itself a transaction.
create() { echo "create $1" >&3 && await grep -q "Created $1" "$dir/client.log" && echo "create $1 is acknowledged"; }
list() { printf 'sync /\nls /\nquit\n' | $java org.apache.zookeeper.ZooKeeperMain -server "127.0.0.1:2410$1" 2>&1 | grep '^\[.*zookeeper\]$'; }
clean() {
  for name in client 1 2 3; do [ ! -e "$dir/$name.pid" ] || stopped "$name" || crash "$name"; done
  umount "$dir/1" || true
  rm -rf "$dir"
}
trap clean EXIT
trap 'exit 130' INT TERM

mkdir "$dir/1" "$dir/2" "$dir/3"
truncate -s 512M "$dir/disk" && mkfs.ext4 -q "$dir/disk" && mount -o loop "$dir/disk" "$dir/1"
for n in 1 2 3; do
  echo $n >"$dir/$n/myid"
  printf '%s\n' "dataDir=$dir/$n" "clientPort=2410$n" clientPortAddress=127.0.0.1 tickTime=2000 initLimit=10 syncLimit=5 \
    admin.enableServer=false server.1=127.0.0.1:24111:24121 server.2=127.0.0.1:24112:24122 server.3=127.0.0.1:24113:24123 \
    >"$dir/$n.cfg"
done
$java org.apache.zookeeper.version.VersionInfoMain
start 2 && start 3 && await settled 2 && await settled 3
start 1 && await settled 1
[ "$(mode 3)" = leader ]
mkfifo "$dir/commands"
$java org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:24102 <"$dir/commands" >"$dir/client.log" 2>&1 &
echo $! >"$dir/client.pid"
exec 3>"$dir/commands"
create /a
sleep 1
# A restarted server writes its next transaction to a new log.
if has new-log; then crash 1 && start 1 && await settled 1; fi
sync -f "$dir/1"

# The follower dies at its next fdatasync, which is not executed. The other two servers commit the write.
strace -f -o /dev/null -e trace=fdatasync -e inject=fdatasync:error=EIO:signal=KILL -p "$(cat "$dir/1.pid")" 2>"$dir/strace.log" &
await grep -q attached "$dir/strace.log"
create /b
wait "$(cat "$dir/1.pid")" 2>/dev/null || true
echo "server 1 is killed before it syncs its log, and restarts"
start 1
if ! has same-epoch; then
  echo "the leader restarts"
  crash 3 && start 3 && await settled 3
fi
await settled 1 && await settled 2
echo "create /c" | $java org.apache.zookeeper.ZooKeeperMain -server 127.0.0.1:24101 2>&1 | grep -q 'Created /c'
echo "create /c is acknowledged"

# A copy of the disk image has exactly the blocks that the kernel has written.
crash 1
! has control || sync -f "$dir/1"
cp --sparse=always "$dir/disk" "$dir/disk-after" && umount "$dir/1" && mount -o loop "$dir/disk-after" "$dir/1"
echo "server 1 loses power, and restarts"
start 1 && await settled 1
for n in 1 2 3; do
  if alive $n; then echo "server $n has $(list $n)"; else echo "server $n has exited" && grep -m 1 Exception "$dir/$n.log" || true; fi
done
