/**
 * Measures how the Hermes store frees its deleted keys, on three real replicas.
 *
 *     node bench/sweeps.ts churn [KEYS]    sets and deletes distinct keys under a limit of 48 MB (default 2 million)
 *     node bench/sweeps.ts stall [KEYS]    the latency of reads and writes beside deletions, with this many live keys (default 1 million)
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { count } from '../src/base/format.ts';
import { Connection, show } from '../src/kv/server/replicas.case.ts';
import { type Server, Servers } from './resp-servers.ts';

const BATCH_KEYS = 500;
const KEY_BYTES = 200;
const PHASE_MS = 10_000;

/** Sets a batch of keys, and returns them. Any error ends the benchmark. */
async function setBatch(client: Connection, name: (i: number) => string): Promise<string[]> {
  const keys = Array.from({ length: BATCH_KEYS }, (_, i) => name(i));
  const response = show(await client.call('MSET', ...keys.flatMap((key) => [key, 'value'])));
  if (response !== 'OK') throw new Error(response);
  return keys;
}

async function churnBatch(client: Connection, first: number): Promise<void> {
  const keys = await setBatch(client, (i) => String(first + i).padStart(KEY_BYTES, 'k'));
  const response = show(await client.call('DEL', ...keys));
  if (response !== `:${BATCH_KEYS}`) throw new Error(response);
}

async function readInfo(client: Connection, fields: readonly string[]): Promise<string> {
  const lines = (await client.command('INFO')).split('\r\n');
  return lines.filter((line) => fields.includes(line.split(':')[0] as string)).join('  ');
}

async function churn(keys: number): Promise<void> {
  await using servers = new Servers();
  const { port } = await servers.hermes(undefined, ['--max-memory-mb', '48']);
  await using client = await Connection.open(port);
  for (let done = BATCH_KEYS; done <= keys; done += BATCH_KEYS) {
    await churnBatch(client, done);
    if (done % 200_000 !== 0 && done !== keys) continue;
    const fields = ['used_memory_human', 'members', 'keys_deleted', 'sweeps', 'freedRecords'];
    console.log(`${count(done)} keys  ${await readInfo(client, fields)}`);
  }
}

/** Repeats a command on the second replica until `action` ends, and describes its latencies. */
async function probe({ ports }: Server, line: string, action: Promise<unknown>): Promise<string> {
  await using client = await Connection.open(ports[1] as number);
  const ended = new AbortController();
  void action.finally(() => ended.abort());
  const latenciesMs: number[] = [];
  while (!ended.signal.aborted) {
    const startMs = performance.now();
    const response = await client.command(line);
    if (response.startsWith('-')) throw new Error(response);
    latenciesMs.push(performance.now() - startMs);
    await sleep(1);
  }
  latenciesMs.sort((a, b) => b - a);
  const [longest, p99] = [0, Math.floor(latenciesMs.length / 100)].map((i) =>
    latenciesMs[i]?.toFixed(0),
  );
  return `p99 ${p99} ms, longest ${longest} ms`;
}

async function report(title: string, server: Server, action: Promise<unknown>): Promise<void> {
  const lines = ['GET live0', 'SET probe 1'];
  const [reads, writes] = await Promise.all(lines.map((line) => probe(server, line, action)));
  await using client = await Connection.open(server.port);
  const info = await readInfo(client, ['members', 'sweeps', 'freedRecords']);
  console.log(`${title}: reads ${reads}; writes ${writes}  ${info}`);
}

async function stall(liveKeys: number, hasSweeps: boolean): Promise<void> {
  await using servers = new Servers();
  const server = await servers.hermes(undefined, hasSweeps ? [] : ['--option', 'sweepBytes=0']);
  await using client = await Connection.open(server.port);
  for (let first = 0; first < liveKeys; first += BATCH_KEYS)
    await setBatch(client, (i) => `live${first + i}`);
  const endMs = performance.now() + PHASE_MS;
  const deleteKeys = async (): Promise<void> => {
    for (let first = 0; performance.now() < endMs; first += BATCH_KEYS) {
      await churnBatch(client, first);
      await sleep(10);
    }
  };
  await report(hasSweeps ? 'with sweeps' : 'without sweeps', server, deleteKeys());
  if (hasSweeps) return;
  process.kill(server.pids[2] as number, 'SIGKILL');
  await report('a crash', server, sleep(2000));
}

const [mode, keys] = process.argv.slice(2);
if (mode === 'churn') await churn(Number(keys ?? 2_000_000));
else for (const hasSweeps of [false, true]) await stall(Number(keys ?? 1_000_000), hasSweeps);
