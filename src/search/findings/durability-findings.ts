/** Settings that trade durability for speed. A kill keeps the page cache, so only a power loss shows what they cost. */
import { type Finding, LOSSES, POWER_LOSSES } from './finding.ts';

const POWER_LOSS = '--rate 200 --time-limit 5 --failover 0.5 --nemesis power:all';
const SINGLE_NODE = `--nodes 1 --workload set ${POWER_LOSS}`;
const CRASH_DURING_FSYNC =
  '--nodes 1 --workload register --keys 2 --mix read=70,write=30 --rate 200 --time-limit 6 --nemesis disk:lose-unsynced';

export const DURABILITY_FINDINGS: readonly Finding[] = [
  {
    name: 'etcd-no-fsync',
    system: 'etcd 3.4.23',
    promise: 'acknowledged writes are durable, unless --unsafe-no-fsync is set',
    seen: 'with that flag, a power loss of all members loses acknowledged writes; without it, none is lost',
    status: 'documented trade-off',
    scope: {
      systems: ['etcd'],
      anomalies: LOSSES,
      faults: POWER_LOSSES,
      setting: 'unsafe-no-fsync',
    },
    source: 'https://etcd.io/docs/v3.5/op-guide/configuration/#unsafe-features',
    run: `--target etcd --arg=--unsafe-no-fsync --workload register ${POWER_LOSS}`,
    holds: `--target etcd --workload register ${POWER_LOSS}`,
    found: '10 of 10 runs',
  },
  {
    name: 'postgres-async-commit',
    system: 'PostgreSQL 15',
    promise: 'with synchronous_commit=off, the most recent transactions may be lost in a crash',
    seen: 'a power loss loses committed transactions; with the default setting, none is lost',
    status: 'documented trade-off',
    scope: { systems: ['postgres'], anomalies: LOSSES, setting: 'synchronous-commit=off' },
    source: 'https://www.postgresql.org/docs/15/wal-async-commit.html',
    run: `--target postgres --mode read-committed --arg=--synchronous_commit=off ${SINGLE_NODE}`,
    holds: `--target postgres --mode read-committed ${SINGLE_NODE}`,
    found: '10 of 10 runs',
  },
  {
    name: 'mariadb-lazy-flush',
    system: 'MariaDB 10.11',
    promise:
      'with innodb_flush_log_at_trx_commit=2, a power outage can erase the last second of transactions',
    seen: 'a power loss loses committed transactions; with the default of 1, none is lost',
    status: 'documented trade-off',
    scope: {
      systems: ['mariadb'],
      anomalies: LOSSES,
      faults: POWER_LOSSES,
      setting: 'flush-log-at-trx-commit=2',
    },
    source: 'https://mariadb.com/kb/en/innodb-system-variables/#innodb_flush_log_at_trx_commit',
    run: `--target mariadb --mode read-committed --arg=--innodb-flush-log-at-trx-commit=2 ${SINGLE_NODE}`,
    holds: `--target mariadb --mode read-committed ${SINGLE_NODE}`,
    found: '10 of 10 runs',
  },
  {
    name: 'mariadb-early-visibility',
    system: 'MariaDB 10.11',
    promise:
      'a transaction becomes visible before its commit is durable, as a comment in InnoDB notes',
    seen: 'a client reads a write that a crash during its commit then undoes; in PostgreSQL, it stays invisible until the fsync completes',
    status: 'documented trade-off',
    scope: { systems: ['mariadb'], anomalies: ['nonlinearizable'], faults: ['disk'] },
    source: 'https://github.com/MariaDB/server/blob/10.11/storage/innobase/trx/trx0trx.cc',
    run: `--target mariadb ${CRASH_DURING_FSYNC}`,
    holds: `--target postgres ${CRASH_DURING_FSYNC}`,
    found: '9 of 10 runs',
  },
  {
    name: 'redis-everysec',
    system: 'Redis 7.0.15',
    promise: 'with appendfsync everysec, the default, about a second of writes may be lost',
    seen: 'a power loss loses acknowledged writes; with appendfsync always, none is lost',
    status: 'documented trade-off',
    scope: {
      systems: ['redis', 'valkey'],
      anomalies: LOSSES,
      faults: POWER_LOSSES,
      setting: 'everysec',
    },
    source: 'https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/',
    run: `--target redis --arg=--appendfsync --arg=everysec ${SINGLE_NODE}`,
    holds: `--target redis ${SINGLE_NODE}`,
    found: '10 of 10 runs',
  },
];
