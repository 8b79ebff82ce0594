/** Published anomalies of NATS JetStream. */
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shellQuote } from '../../base/shell-quote.ts';
import { type Finding, LOSSES, POWER_LOSSES } from './finding.ts';

/** Debian 12's version lacks `sync_interval`. docs/reference/targets.md explains how to unpack 2.10.27 at this path. */
const LOG_FLAGS = '--target nats --bin /opt/nats-2.10/usr/sbin/nats-server --workload log';
const POWER_FLAGS = '--rate 50 --time-limit 6 --nemesis power:all';
/**
 * Large messages make NATS compact its Raft log within seconds. Direct gets reach the damaged replica whether or not it
 * is the leader.
 */
const DAMAGE_FLAGS =
  '--mode direct --expect kafka --mix send=1 --value-size 100000 --rate 40 --time-limit 14';
const DAMAGE_NEMESIS = fileURLToPath(
  new URL(`nats-late-damage${extname(import.meta.url)}`, import.meta.url),
);

const CAS_FLAGS =
  '--target nats --workload rmw --mix cas=60,read=40 --keys 1 --concurrency 10 --ops 1500 --rate max --nemesis none';

export const NATS_FINDINGS: readonly Finding[] = [
  {
    name: 'nats-lost-update',
    system: 'NATS 2.9.10',
    promise: 'writes are linearizable, so only one of the writes that expect a revision succeeds',
    seen: 'two compare-and-sets from the same value both succeed in a replicated bucket, without any fault',
    status: 'bug',
    anomaly: 'nonlinearizable-updates',
    scope: { systems: ['nats'], anomalies: ['nonlinearizable-updates'], fixedIn: ['2.9.21'] },
    source: 'https://github.com/nats-io/nats-server/issues/4320',
    run: CAS_FLAGS,
    holds: `${CAS_FLAGS} --nodes 1`,
    found: '10 of 10 runs',
  },
  {
    name: 'nats-power-loss',
    system: 'NATS 2.10.27',
    promise:
      'an acknowledged message is replicated to a quorum, but by default it is synced only within two minutes',
    seen: 'acknowledged messages are lost when all nodes lose power; with sync_interval: always none is',
    status: 'documented trade-off',
    anomaly: 'lost',
    scope: {
      systems: ['nats'],
      anomalies: LOSSES,
      modes: ['leader', 'direct'],
      faults: POWER_LOSSES,
    },
    source: 'https://github.com/nats-io/nats-server/issues/7564',
    run: `${LOG_FLAGS} ${POWER_FLAGS}`,
    holds: `${LOG_FLAGS} --mode sync ${POWER_FLAGS}`,
    found: '10 of 10 runs',
  },
  {
    name: 'nats-damaged-block',
    system: 'NATS 2.10.27',
    promise: 'a stream with three replicas tolerates the loss of one server',
    seen: 'after bit flips in the message blocks of one node, that node serves the stream without dozens of acknowledged messages; a kill alone loses none',
    status: 'bug',
    anomaly: 'lost',
    scope: { systems: ['nats'], anomalies: LOSSES, unfixedIn: '2.14.5', faults: ['corrupt'] },
    source: 'https://github.com/nats-io/nats-server/issues/7549',
    run: `${LOG_FLAGS} ${DAMAGE_FLAGS} --nemesis ${shellQuote(DAMAGE_NEMESIS)}`,
    holds: `${LOG_FLAGS} ${DAMAGE_FLAGS} --nemesis kill:one`,
    found: '8 of 10 runs',
  },
];
