/**
 * Measures a short run on a Compose project with three Redis services, and compares it in the same run with
 * `docker compose up --wait` and `down` of the same file. It needs Docker with Compose, and Redis.
 *
 *     npm run build && node bench/compose.ts [--rounds 5] [--checkout DIRECTORY]
 *
 * The times are the median elapsed seconds. `--checkout` adds a row for another built checkout of hermes.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { useLocalImages } from '../examples/applications/applications.case.ts';
import { quantile } from '../src/base/quantile.ts';
import { findCompose } from '../src/cluster/compose/compose-command.ts';
import { aligned } from '../src/report/text.ts';

type Commands = readonly (readonly string[])[];

const { values: flags } = parseArgs({
  options: { rounds: { type: 'string', default: '5' }, checkout: { type: 'string' } },
});

const PROJECT = `services:
  primary:
    image: redis:7
  replica1: &replica
    image: redis:7
    command: redis-server --protected-mode no --dir /tmp --replicaof primary 6379
  replica2: *replica
`;

const compose = await findCompose();
if (compose === undefined) throw new Error('Docker Compose 2 or later is not installed');
const directory = mkdtempSync(join(tmpdir(), 'hermes-compose-'));

function fuzzWith(checkout: string): Commands {
  const run =
    'fuzz --compose compose.yaml --address redis://primary --ops 50 --nemesis none --seed 1';
  return [[process.execPath, resolve(checkout, 'bin/run.js'), ...run.split(' ')]];
}

const rows: Readonly<Record<string, Commands>> = {
  'Compose alone': [
    [...compose, 'up', '--wait'],
    [...compose, 'down', '--volumes'],
  ],
  hermes: fuzzWith(fileURLToPath(new URL('..', import.meta.url))),
  ...(flags.checkout !== undefined && { checkout: fuzzWith(flags.checkout) }),
};

async function measureRound(): Promise<number[]> {
  const seconds: number[] = [];
  for (const commands of Object.values(rows)) {
    const began = performance.now();
    for (const [program = '', ...args] of commands) await execa(program, args, { cwd: directory });
    seconds.push((performance.now() - began) / 1000);
  }
  return seconds;
}

try {
  writeFileSync(join(directory, 'compose.yaml'), PROJECT);
  await useLocalImages(directory);
  // The first round is not counted, because it builds the image of hermes.
  await measureRound();
  const rounds: number[][] = [];
  while (rounds.length < Number(flags.rounds)) rounds.push(await measureRound());
  const medians = Object.keys(rows).map((_, i) =>
    quantile(
      rounds.map((round) => round[i] as number).toSorted((a, b) => a - b),
      0.5,
    ),
  );
  const table = Object.keys(rows).map((name, i) => {
    const seconds = medians[i] as number;
    return [name, seconds.toFixed(2), (seconds / (medians[0] as number)).toFixed(1)];
  });
  console.log(aligned([['', 'seconds', 'ratio'], ...table], [1, 2]).join('\n'));
} finally {
  rmSync(directory, { recursive: true });
}
