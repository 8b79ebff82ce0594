#!/bin/sh
# Starts a primary, a replica or a sentinel, depending on $ROLE. The configuration is written only once, because Redis
# records each failover in it.
set -eu
cd /data

configure() {
  echo 'protected-mode no'
  case $ROLE in
    sentinel) cat <<END ;;
sentinel resolve-hostnames yes
sentinel monitor main redis1 6379 2
sentinel down-after-milliseconds main 1500
sentinel failover-timeout main 3000
END
    *) cat <<END ;;
appendonly yes
appendfsync always
repl-diskless-sync-delay 0
END
  esac
  [ "$ROLE" != replica ] || echo 'replicaof redis1 6379'
}

[ -e redis.conf ] || configure >redis.conf
case $ROLE in
  sentinel) exec redis-server redis.conf --sentinel ;;
  *) exec redis-server redis.conf ;;
esac
