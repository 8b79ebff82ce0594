/**
 * Measures how long `hermes hunt --target etcd` takes to find the four known bugs of etcd 3.4.23. A hunt is stopped once
 * it has found them all. It needs a build, and exits with 1 if a hunt reports any other signature as a bug.
 *
 *   --seeds 1..3    one hunt for each seed, in sequence   (default 1..3)
 *   --for 30m       the budget of each hunt               (default 30m)
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { glob, mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { HUNT_FILES, type HuntResult } from '../src/harness/hunt/hunt-result.ts';
import { parseSeeds } from '../src/harness/runner/fuzz-batch.ts';

/** The findings that `hermes findings` lists, by signature. */
const BUGS: Readonly<Record<string, string>> = {
  'lost-event: at the start of a watch': 'etcd-watch-compaction',
  'disordered-event: a progress notification': 'etcd-watch-bookmark',
  'disordered-event: a change': 'etcd-watch-snapshot',
  'different-event': 'etcd-revision-twice',
};

const { values: flags } = parseArgs({
  options: { seeds: { type: 'string', default: '1..3' }, for: { type: 'string', default: '30m' } },
});
const launcher = fileURLToPath(new URL('../bin/run.js', import.meta.url));

async function readResult(store: string): Promise<HuntResult | undefined> {
  for await (const file of glob(join(store, '*', HUNT_FILES.result)))
    return JSON.parse(await readFile(file, 'utf8')) as HuntResult;
  return undefined;
}

for (const seed of parseSeeds(flags.seeds, 1, 1)) {
  const store = await mkdtemp(join(tmpdir(), 'hermes-hunt-'));
  const args = [
    'hunt',
    '--target',
    'etcd',
    '--for',
    flags.for,
    '--seed',
    `${seed}`,
    '--store',
    store,
  ];
  const hunt = spawn(process.execPath, [launcher, ...args, '--quiet'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const exited = once(hunt, 'exit');
  while ((await Promise.race([exited, sleep(5000)])) === undefined) {
    const found = (await readResult(store))?.groups.filter(({ signature }) => signature in BUGS);
    if (found?.length === Object.keys(BUGS).length && !hunt.killed) hunt.kill('SIGINT');
  }
  const result = await readResult(store);
  if (result === undefined) throw new Error('the hunt did not start');
  console.log(`seed ${seed}: ${result.system}, ${JSON.stringify(result.runs)}, kept in ${store}`);
  for (const { signature, status, count, firstMs } of result.groups) {
    console.log(
      `  ${BUGS[signature] ?? `${status}: ${signature}`}: ${count} runs, the first after ${Math.round(firstMs / 1000)} s`,
    );
    if (status === 'new' && !(signature in BUGS)) process.exitCode = 1;
  }
}
