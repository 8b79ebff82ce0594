/**
 * Measures how long `hermes check --model FILE` takes to check a compare-and-set register that is written as a user's model,
 * and compares that with Porcupine's time for the same model in the same run.
 *
 *     npm run build && node bench/custom-model.ts [--rounds 5] [--porcupine PATH] [--checkout DIRECTORY]
 *
 * The times are the least elapsed milliseconds of the check, without reading the file, and both programs may use all
 * cores. PATH is invoked as in `check.ts`. `--checkout` adds a column for another built checkout of hermes.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { aligned } from '../src/report/text.ts';
import { type Shape, writeHistory } from './check-histories.ts';
import { verifyPorcupine } from './porcupine.ts';

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    porcupine: { type: 'string', default: process.env['HERMES_PORCUPINE'] ?? '' },
    checkout: { type: 'string' },
  },
});

const MODEL = `export default {
  name: 'cas-register',
  init: 0,
  key: (state) => state,
  partition: (op) => String(op.key),
  step(state, { f, value }, result) {
    if (f === 'read') return result.type !== 'ok' || result.value === state ? state : undefined;
    if (f === 'write') return value;
    return state === value[0] ? value[1] : undefined;
  },
};`;

const MANY: Shape = { operations: 1e6, keys: 5000, clients: 30, values: 0, lostPermille: 0 };
const ONE: Shape = { ...MANY, operations: 1e5, keys: 1, clients: 5 };
const ROWS: Readonly<Record<string, Shape>> = {
  '5,000 keys': MANY,
  '5,000 keys, five values': { ...MANY, values: 5 },
  '5,000 keys, six at a time': { ...MANY, keysAtOnce: 6 },
  'one key': ONE,
  'one key, five values': { ...ONE, values: 5 },
};

const directory = mkdtempSync(join(tmpdir(), 'hermes-model-'));
const history = join(directory, 'history.jsonl');
const model = join(directory, 'model.mjs');

function checkWith(checkout: string): string[] {
  const check = ['check', history, '--model', model, '--json', '--no-report'];
  return [process.execPath, join(checkout, 'bin/run.js'), ...check];
}

function measure([program = '', ...args]: readonly string[]): number {
  const { stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  const { valid, checkMs } = JSON.parse(stdout || '{}') as { valid?: unknown; checkMs: number };
  if (valid !== true)
    throw new Error(`${program} did not find the history valid: ${stdout}${stderr}`);
  return checkMs;
}

const porcupine = verifyPorcupine(flags.porcupine);
const commands: Readonly<Record<string, readonly string[]>> = {
  hermes: checkWith(fileURLToPath(new URL('..', import.meta.url))),
  ...(flags.checkout !== undefined && { checkout: checkWith(flags.checkout) }),
  ...(porcupine !== '' && { Porcupine: [porcupine, '-init', '0', '-limit', '600', history] }),
};

function measureRow(shape: Shape): string[] {
  writeHistory(history, shape);
  const rounds = Array.from({ length: Number(flags.rounds) }, () =>
    Object.values(commands).map(measure),
  );
  const best = Object.keys(commands).map((_, i) =>
    Math.min(...rounds.map((round) => round[i] as number)),
  );
  return best.map(
    (ms, i) => `${ms.toFixed(0)}${i === 0 ? '' : ` (${(ms / (best[0] as number)).toFixed(1)}×)`}`,
  );
}

try {
  writeFileSync(model, MODEL);
  const rows = Object.entries(ROWS).map(([name, shape]) => [name, ...measureRow(shape)]);
  console.log(aligned([['history', ...Object.keys(commands)], ...rows], [1, 2, 3]).join('\n'));
} finally {
  rmSync(directory, { recursive: true });
}
