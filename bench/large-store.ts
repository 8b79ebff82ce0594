/**
 * Measures how a compaction and a joining node disturb three real replicas with a million keys of 100 bytes. It exits with
 * 1 if either causes an election or an eviction, or leaves less than a third of the rate of writes. It also measures the
 * recovery from a crash of all replicas, for Hermes and CRAQ when their logs are longest, and the restart of one of theirs.
 *
 *     node bench/large-store.ts [--only raft,zab] [--keys 1000000] [--clients 12]
 */
import { existsSync, statSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { count } from '../src/base/format.ts';
import type { NodeStatus } from '../src/base/operation.ts';
import { COMPACT_AFTER } from '../src/kv/protocols/rsm/log.ts';
import { LOG, NEW_LOG } from '../src/kv/server/file-log.ts';
import { Connection, eventually, show } from '../src/kv/server/replicas.case.ts';
import { type Server, Servers } from './resp-servers.ts';

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: 'hermes,craq,raft,paxos,zab' },
    keys: { type: 'string', default: '1000000' },
    clients: { type: 'string', default: '12' },
  },
});

const KEYS = Number(flags.keys);
const VALUE = 'v'.repeat(100);
const PIPELINE_KEYS = 1000;
const MISSED_KEYS = 100;
const BASELINE_MS = 3000;
const TIMEOUT_MS = 90_000;
const POLL_MS = 20;
const MIN_RATIO = 1 / 3;
const HAS_DATA_LOG: ReadonlySet<string> = new Set(['hermes', 'craq']);
/** The default limit depends on the machine, and a low one would compact the log early. */
const MEMORY_FLAGS = ['--max-memory-mb', '4096'];

interface Phase {
  readonly seconds: number;
  readonly writesPerSecond: number;
  readonly longestWriteMs: number;
  readonly errors: number;
  readonly hasEnded: boolean;
  readonly isStable: boolean;
}

async function ask(port: number, line: string): Promise<string> {
  await using client = await Connection.open(port);
  return await client.command(line);
}

async function readStatus(port: number): Promise<NodeStatus> {
  return JSON.parse(await ask(port, 'HERMES STATUS')) as NodeStatus;
}

/** Sets the keys in turn, and repeats a pipeline after an error, because a busy machine may cause an election. */
async function fill(port: number, keys: number, isDone = (): boolean => false): Promise<void> {
  await using client = await Connection.open(port);
  await client.command('HERMES ORDER OFF');
  for (let first = 0; first < keys && !isDone(); first += PIPELINE_KEYS) {
    const length = Math.min(PIPELINE_KEYS, keys - first);
    await eventually(async () => {
      const writes = Array.from({ length }, (_, i) =>
        client.call('SET', `key${(first + i) % KEYS}`, VALUE),
      );
      return (await Promise.all(writes)).every((response) => show(response) === 'OK');
    });
  }
}

/** Returns a text that changes with every election, and whenever one of the three replicas is evicted. */
async function describeLeadership({ ports }: Server): Promise<string> {
  const statuses = await Promise.all(ports.map(readStatus));
  return statuses
    .map(({ incarnation, leader, facts = {} }) =>
      [incarnation, leader, facts['term'], facts['ballot'], facts['in epoch']].join(),
    )
    .join();
}

/** Overwrites keys through all three replicas, one write per client at a time, until `isDone` returns true. */
async function measure(server: Server, isDone: () => Promise<boolean> | boolean): Promise<Phase> {
  const leadership = await describeLeadership(server);
  const totals = { writes: 0, errors: 0, longestWriteMs: 0 };
  const stopped = new AbortController();
  const startMs = performance.now();
  const clients = Array.from({ length: Number(flags.clients) }, async (_, i) => {
    await using client = await Connection.open(server.ports[i % server.ports.length] as number);
    while (!stopped.signal.aborted) {
      const sentMs = performance.now();
      const key = `key${Math.floor(Math.random() * KEYS)}`;
      totals[show(await client.call('SET', key, VALUE)) === 'OK' ? 'writes' : 'errors']++;
      totals.longestWriteMs = Math.max(totals.longestWriteMs, performance.now() - sentMs);
    }
  });
  // An unhandled rejection would end the process and leave the replicas running.
  for (const client of clients) client.catch(() => stopped.abort());
  let hasEnded = false;
  while (!hasEnded && !stopped.signal.aborted && performance.now() - startMs < TIMEOUT_MS) {
    await sleep(POLL_MS);
    hasEnded = await isDone();
  }
  stopped.abort();
  await Promise.all(clients);
  const seconds = (performance.now() - startMs) / 1000;
  const isStable = leadership === (await describeLeadership(server));
  return { ...totals, seconds, writesPerSecond: totals.writes / seconds, hasEnded, isStable };
}

function isWritingCheckpoint(servers: Servers, { ports }: Server): boolean {
  return ports.some((port) => existsSync(join(servers.dataDirectory(port), NEW_LOG)));
}

/**
 * A replicated log is compacted when it has as many new entries as the store has keys. The only compaction while the keys
 * were added came after `COMPACT_AFTER` entries, so that many overwrites start the next one.
 */
function growLog(servers: Servers, server: Server, protocol: string): Promise<void> {
  return HAS_DATA_LOG.has(protocol)
    ? fill(server.port, Infinity, () => isWritingCheckpoint(servers, server))
    : fill(server.port, COMPACT_AFTER - 100);
}

async function measureCompaction(
  servers: Servers,
  server: Server,
  protocol: string,
): Promise<Phase> {
  const readInodes = (): number[] =>
    server.ports.map((port) => statSync(join(servers.dataDirectory(port), LOG)).ino);
  const before = readInodes();
  await growLog(servers, server, protocol);
  return measure(server, () => readInodes().every((inode, i) => inode !== before[i]));
}

/** Returns the seconds from the crash until every replica has served a write and has all keys. */
async function measureRecovery(
  servers: Servers,
  server: Server,
  protocol: string,
): Promise<number> {
  await growLog(servers, server, protocol);
  const startMs = performance.now();
  await servers.restart(server.ports, 'SIGKILL');
  for (const port of server.ports) {
    await fill(port, 1);
    await eventually(async () => (await ask(port, 'DBSIZE')) === `:${KEYS}`);
  }
  const seconds = (performance.now() - startMs) / 1000;
  await eventually(async () => !isWritingCheckpoint(servers, server));
  return seconds;
}

/** Restarts one replica, which misses a few writes, and describes its time to serve and what the others sent meanwhile. */
async function measureRestart(servers: Servers, { ports }: Server): Promise<string> {
  const [first, second, restarted] = ports as [number, number, number];
  const countSent = async (): Promise<number> =>
    (await Promise.all([first, second].map(readStatus))).reduce(
      (sum, { counters }) => sum + (counters['bytesSent'] as number),
      0,
    );
  const sentBefore = await countSent();
  const startMs = performance.now();
  await Promise.all([servers.restart([restarted], 'SIGKILL'), fill(first, MISSED_KEYS)]);
  await eventually(async () => (await readStatus(restarted)).state === 'serving');
  const seconds = (performance.now() - startMs) / 1000;
  const share = ((await countSent()) - sentBefore) / (KEYS * VALUE.length);
  return `${seconds.toFixed(1)} s, ${(100 * share).toFixed(2)}% of the data sent`;
}

async function measureJoin(servers: Servers, server: Server): Promise<Phase> {
  const port = await servers.addReplica(server);
  await using admin = await Connection.open(port);
  await using observer = await Connection.open(port);
  // The status shows the outcome, and may do so before the response arrives.
  admin.command('HERMES JOIN').catch(() => {});
  const phase = await measure(server, async () => {
    const { state } = JSON.parse(await observer.command('HERMES STATUS')) as NodeStatus;
    return state === 'serving';
  });
  const size = await observer.command('DBSIZE');
  if (phase.hasEnded && size !== `:${KEYS}`)
    throw new Error(`n4 has ${size} keys: expected ${KEYS}.`);
  return phase;
}

function report(title: string, phase: Phase, baseline: Phase): void {
  const { seconds, writesPerSecond, longestWriteMs, errors, hasEnded, isStable } = phase;
  const ratio = writesPerSecond / baseline.writesPerSecond;
  const parts = [
    `${hasEnded ? '' : 'unfinished after '}${seconds.toFixed(1)} s`,
    `${count(Math.round(writesPerSecond))} writes/s (${ratio.toFixed(2)})`,
    `longest ${longestWriteMs.toFixed(0)} ms`,
    `${errors} errors`,
    isStable ? 'no election or eviction' : 'AN ELECTION OR EVICTION',
  ];
  console.log(`  ${title.padEnd(11)}${parts.join(', ')}`);
  if (!hasEnded || !isStable || ratio < MIN_RATIO) process.exitCode = 1;
}

async function run(protocol: string): Promise<void> {
  await using servers = new Servers();
  const server = await servers.hermes(undefined, ['--protocol', protocol, ...MEMORY_FLAGS]);
  await fill(server.port, KEYS);
  const compaction = await measureCompaction(servers, server, protocol);
  const endMs = performance.now() + BASELINE_MS;
  const baseline = await measure(server, () => performance.now() >= endMs);
  const recoverySeconds = await measureRecovery(servers, server, protocol);
  const restart = HAS_DATA_LOG.has(protocol) ? await measureRestart(servers, server) : undefined;
  const joining = await measureJoin(servers, server);
  console.log(`${protocol}, ${count(KEYS)} keys, load average ${loadavg()[0]?.toFixed(1)}`);
  report('baseline', baseline, baseline);
  report('compaction', compaction, baseline);
  report('join', joining, baseline);
  console.log(`  recovery   ${recoverySeconds.toFixed(1)} s`);
  if (restart !== undefined) console.log(`  restart    ${restart}`);
}

for (const protocol of flags.only.split(',')) await run(protocol);
