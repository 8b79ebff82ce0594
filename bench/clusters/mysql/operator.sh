# Rejoins servers that have left the group. If all have left, it bootstraps the group on one that has every transaction.
sql() { mysql --host "$1" --user app --connect-timeout 2 --skip-column-names --execute "$2" 2>/dev/null; }
state() { sql "$1" "SELECT COALESCE(MAX(member_state), 'OFFLINE') FROM performance_schema.replication_group_members WHERE member_id = @@server_uuid"; }
start="START GROUP_REPLICATION USER = 'app', PASSWORD = '$MYSQL_PWD'"
# A server also applies the transactions that it has received but not yet executed.
transactions="(SELECT CONCAT_WS(',', @@gtid_executed, MAX(received_transaction_set))
  FROM performance_schema.replication_connection_status WHERE channel_name = 'group_replication_applier')"

bootstrap() {
  local all=
  for db in db1 db2 db3; do all+=,$(sql $db "SELECT $transactions") || return; done
  for db in db1 db2 db3; do
    [ "$(sql $db "SELECT GTID_SUBSET('$all', $transactions)")" = 1 ] || continue
    echo "bootstrapping the group on $db"
    sql $db "SET GLOBAL group_replication_bootstrap_group = ON; $start"
    until sql $db 'SET GLOBAL group_replication_bootstrap_group = OFF'; do sleep 1; done
    return
  done
}

declare -A states
while sleep 1; do
  for db in db1 db2 db3; do states[$db]=$(state $db); done
  [ "${states[*]}" != 'OFFLINE OFFLINE OFFLINE' ] || bootstrap
  for db in db1 db2 db3; do
    case ${states[$db]}/${states[*]} in
      ERROR/*) sql $db 'STOP GROUP_REPLICATION' & ;;
      OFFLINE/*ONLINE*) sql $db "$start" & ;;
    esac
  done
  wait
done
