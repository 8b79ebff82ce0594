/**
 * Measures the longest pause of one client's writes while another of three real replicas stops and rejoins.
 *
 *     node bench/stop-pause.ts
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeStatus } from '../src/base/operation.ts';
import { Connection, eventually } from '../src/kv/server/replicas.case.ts';
import { Servers } from './resp-servers.ts';

const ROUNDS = 3;
/** A replica that fails again within 3 s of its admission is readmitted later. */
const TENURE_MS = 3500;

async function awaitServing(port: number): Promise<void> {
  await eventually(async () => {
    await using client = await Connection.open(port);
    return (JSON.parse(await client.command('HERMES STATUS')) as NodeStatus).state === 'serving';
  });
}

/** Returns the longest time between two acknowledged writes until `work` has ended. */
async function measurePauseMs(port: number, work: () => Promise<void>): Promise<number> {
  await using client = await Connection.open(port);
  const ended = new AbortController();
  const working = work().finally(() => ended.abort());
  let lastMs = performance.now();
  let longestMs = 0;
  while (!ended.signal.aborted) {
    if ((await client.command('SET key value')) !== 'OK') continue;
    longestMs = Math.max(longestMs, performance.now() - lastMs);
    lastMs = performance.now();
  }
  await working;
  return longestMs;
}

for (const protocol of ['hermes', 'craq']) {
  await using servers = new Servers();
  const { ports } = await servers.hermes(undefined, ['--protocol', protocol]);
  const [first, , stopped] = ports as [number, number, number];
  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    const pauses: string[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      await sleep(TENURE_MS);
      const pauseMs = await measurePauseMs(first, async () => {
        await servers.restart([stopped], signal);
        await awaitServing(stopped);
      });
      pauses.push(pauseMs.toFixed(0));
    }
    console.log(`${protocol}, ${signal}: ${pauses.join(', ')} ms`);
  }
}
