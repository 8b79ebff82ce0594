/**
 * Measures `--exact`: the CPU seconds per second of a run beside a native run, the time from the command to the first
 * operation with a warm cache, and whether replays are identical. It exits with 1 if one is not.
 *
 *   --only etcd,redis   the systems                                   (default: etcd,redis,postgres,counter)
 *   --replays 10        the replays of each, the second half with every core busy (default: 2)
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { Results } from '../src/runner/run/results/results.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: 'etcd,redis,postgres,counter' },
    replays: { type: 'string', default: '2' },
  },
});
const LOAD =
  '--nodes 3 --nemesis partition,kill,pause --failover 1 --time-limit 10 --rate 50 --allow-missing-faults';
const store = mkdtempSync(join(tmpdir(), 'hermes-exact-'));
process.on('exit', () => rmSync(store, { recursive: true }));

/** Returns the CPU time of the children that have exited, which /proc counts in hundredths of a second. */
function childSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

/** With `untilRunning`, the command is stopped when it reports its first operation. */
async function hermes(
  command: string,
  untilRunning = false,
): Promise<{ stdout: string; seconds: number; cpu: number }> {
  const began = performance.now();
  const cpuBefore = childSeconds();
  const child = spawn(process.execPath, ['bin/run.js', ...command.split(' '), '--store', store], {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  child.stderr.on(
    'data',
    (line) => untilRunning && String(line).includes('✔ initial check') && child.kill(),
  );
  const [stdout] = await Promise.all([text(child.stdout), once(child, 'close')]);
  return { stdout, seconds: (performance.now() - began) / 1000, cpu: childSeconds() - cpuBefore };
}

async function record(command: string): Promise<{ results: Results; cpu: number }> {
  const { stdout, cpu } = await hermes(`${command} --json`);
  const results = JSON.parse(stdout) as Results;
  if (results.durationMs === undefined) throw new Error(`${command}: ${stdout}`);
  return { results, cpu };
}

console.log(
  '| System | Native | Exact | First operation | Identical replays |\n| --- | ---: | ---: | ---: | ---: |',
);
for (const name of flags.only.split(',')) {
  const fuzz = `fuzz --target ${name === 'counter' ? 'examples/counter/target.ts' : name} ${LOAD}`;
  const native = await record(`${fuzz} --seed 1`);
  // This run fills the cache.
  const other = await record(`${fuzz} --exact --seed 2`);
  const { seconds } = await hermes(`${fuzz} --exact --seed 1`, true);
  const { results, cpu } = await record(`${fuzz} --exact --seed 1`);
  const replays = Number(flags.replays);
  let identical = 0;
  for (let i = 0; i < replays; i++) {
    // The loops end by themselves in case this process is killed.
    const spin = ['-e', 'for (const end = Date.now() + 600_000; Date.now() < end; );'];
    const busy = Array.from({ length: i < replays / 2 ? 0 : availableParallelism() }, () =>
      spawn(process.execPath, spin),
    );
    const { stdout } = await hermes(`replay ${results.files['dir']} --json`);
    for (const child of busy) child.kill();
    await Promise.all(busy.map((child) => once(child, 'exit')));
    if ((JSON.parse(stdout) as { replay?: { same: boolean } }).replay?.same === true) identical++;
  }
  if (identical < replays || other.results.traceHash === results.traceHash) process.exitCode = 1;
  const kinds = new Set(results.faults.flatMap(({ bitten, kind }) => (bitten ? kind : [])));
  console.error(
    `${name}: valid is ${results.valid}, ${results.ops} operations, effective faults: ${[...kinds].join(', ')}`,
  );
  // An invalid run includes its replay.
  const exact = cpu / (results.exact?.verified === null ? 1 : 2) / (results.durationMs / 1000);
  console.log(
    `| ${name} | ${(native.cpu / (native.results.durationMs / 1000)).toFixed(2)} | ${exact.toFixed(1)} | ${seconds.toFixed(1)} s | ${identical} of ${replays} |`,
  );
}
