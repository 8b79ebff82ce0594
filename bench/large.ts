/**
 * Measures the time and memory of `hermes check` on one large EDN history with 30 clients.
 *
 *     npm run build && node bench/large.ts FILE [--operations 5e7] [--keys 5000] [--at-once KEYS]
 *
 * FILE is generated if it does not exist, and compressed if its name ends in .gz. It is kept because generating it
 * takes longer than checking it. `--at-once` limits the number of active keys, as Jepsen tests do. By default, all keys
 * stay active.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { cpus } from 'node:os';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { writeHistory } from './check-histories.ts';

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    operations: { type: 'string', default: '5e7' },
    keys: { type: 'string', default: '5000' },
    'at-once': { type: 'string' },
  },
});
const [path] = positionals;
if (path === undefined) {
  console.error('Missing file argument. Example: node bench/large.ts /var/tmp/large.edn');
  process.exit(2);
}

if (!existsSync(path)) {
  console.log(`writing ${path}`);
  writeHistory(path, {
    operations: Number(flags.operations),
    clients: 30,
    values: 0,
    lostPermille: 0,
    keys: Number(flags.keys),
    keysAtOnce: Number(flags['at-once'] ?? flags.keys),
    notation: 'edn',
  });
}

/** A module preloaded into the command that reports the resource usage of all threads on exit. */
const METER = `data:text/javascript,
  import { writeSync } from 'node:fs';
  import { isMainThread } from 'node:worker_threads';
  if (isMainThread) process.on('exit', () => writeSync(3, JSON.stringify(process.resourceUsage())));`;

const program = fileURLToPath(new URL('../bin/run.js', import.meta.url));
const began = performance.now();
const { status, signal, output } = spawnSync(
  process.execPath,
  ['--import', METER, program, 'check', '--init', '0', path],
  { stdio: ['ignore', 'inherit', 'inherit', 'pipe'], encoding: 'utf8' },
);
if (status !== 0) throw new Error(`hermes check exited with ${status ?? signal}`);
const used = JSON.parse(output[3] as string) as NodeJS.ResourceUsage;
const figures = [
  `${(statSync(path).size / 1e9).toFixed(1)} GB in ${Math.round((performance.now() - began) / 1e3)} s`,
  `${Math.round((used.userCPUTime + used.systemCPUTime) / 1e6)} s of CPU`,
  `${Math.round(used.maxRSS / 1024)} MB of memory`,
];
console.log(`\n${figures.join(', ')}; ${cpus().length} cores, ${cpus()[0]?.model}`);
