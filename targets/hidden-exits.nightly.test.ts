/** Checks that the built-in targets neither hide the exits of their processes nor blame a healthy one. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { findDescendants, readProc } from '../src/cluster/local/process-tree.ts';
import { findProgram } from '../src/cluster/target/find-program.ts';
import type { Target } from '../src/cluster/target.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import galera from './galera.ts';
import nats from './nats.ts';
import postgres from './postgres.ts';
import redis from './redis.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const WAIT = { timeout: 150_000, interval: 100 };
const FLAGS = '--workload register --concurrency 3 --rate 10 --no-knobs --seed 1 --json'.split(' ');

function isInstalled({ needs = [] }: Target): boolean {
  return needs.every((need) => findProgram(need) !== undefined);
}

/** Starts a run, and resolves once its load has begun. */
async function fuzz(flags: string, env: Record<string, string> = {}) {
  const store = testDirectory();
  const { child, ended } = start(['fuzz', ...FLAGS, ...flags.split(' '), '--store', store], env);
  const read = (name: string): string =>
    existsSync(join(store, 'latest', name))
      ? readFileSync(join(store, 'latest', name), 'utf8')
      : '';
  await vi.waitUntil(() => read('history.jsonl').includes('"invoke"'), WAIT);
  const send = (signal: NodeJS.Signals, command: RegExp): void => {
    const pids = findDescendants(child.pid as number);
    process.kill(pids.find((pid) => command.test(readProc(`${pid}/cmdline`))) as number, signal);
  };
  const getResults = async (): Promise<unknown> => JSON.parse((await ended).stdout);
  return { read, send, getResults };
}

test.runIf(isInstalled(postgres))('a SIGBUS in PostgreSQL is a panic, in any locale', async () => {
  const locale = { LANG: 'xx_XX.UTF-8', LC_ALL: 'xx_XX.UTF-8' };
  const run = await fuzz('--target postgres --nodes 1 --nemesis none --time-limit 6', locale);
  run.send('SIGBUS', /^postgres: checkpointer/);
  expect(await run.getResults()).toMatchObject({ anomalies: [{ type: 'panic' }] });
});

test.runIf(isInstalled(redis))('the exit of a sentinel is a crash', async () => {
  const run = await fuzz('--target redis --nemesis none --time-limit 60');
  run.send('SIGKILL', /^\S*redis-server .*\[sentinel\]/);
  expect(await run.getResults()).toMatchObject({ anomalies: [{ type: 'crash' }] });
});

test.runIf(isInstalled(galera))(
  'the abort of a restarted Galera node is a crash',
  { timeout: 300_000 },
  async () => {
    const nemesis = join(testDirectory(), 'kill.mjs');
    const fault = {
      id: 1,
      kind: 'kill',
      shape: 'one',
      atNs: 1e9,
      forNs: 1e9,
      nodes: ['n3'],
      links: [],
      params: {},
    };
    writeFileSync(
      nemesis,
      `export default { name: 'kill', schedule: () => [${JSON.stringify(fault)}] };`,
    );
    const run = await fuzz(`--target galera --nemesis ${nemesis} --time-limit 120`);
    const hasRecovered = (): boolean =>
      ((run.read('history.jsonl').split('stop kill')[1] ?? '').match(/"ok".*"n3"/g) ?? []).length >=
      5;
    await vi.waitUntil(hasRecovered, WAIT);
    run.send('SIGABRT', /^mariadbd\0.*wsrep-node-name=n3/);
    expect(await run.getResults()).toMatchObject({
      anomalies: [{ type: 'crash', detail: { node: 'n3' } }],
    });
  },
);

test.runIf(isInstalled(nats))('a NATS server without a replica does not seem to lag', async () => {
  const run = await fuzz('--target nats --nodes 6 --mix read=1,write=1 --nemesis none --ops 100');
  expect(await run.getResults()).toMatchObject({ valid: true });
});
