/**
 * Checks public and generated histories with known verdicts, if they are available in `HERMES_CORPUS` or in
 * `../shared/corpus/checkers`. Every verdict must match the manifest, except for the listed deviations.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { Value } from '../base/operation.ts';
import { UserError } from '../base/user-error.ts';
import { splitKeys } from '../history/independent.ts';
import { readHistory } from '../history/read.ts';
import { checkHistory } from './check.ts';
import { DEVIATIONS, REJECTED } from './corpus-deviations.case.ts';
import type { Verdict } from './verdict.ts';

const defaultCorpus = fileURLToPath(new URL('../../../shared/corpus/checkers', import.meta.url));
const corpus = process.env['HERMES_CORPUS'] ?? defaultCorpus;

interface Entry {
  readonly file: string;
  readonly model: string;
  readonly keys: 'single' | 'independent';
  readonly init: Value;
  readonly valid: boolean | 'unknown';
  readonly byConstruction?: boolean;
  readonly ops: number;
}

const MODELS = ['register', 'cas-register', 'mutex', 'append-kv', 'multi-register'];

const manifest = join(corpus, 'manifest.json');
const entries = existsSync(manifest) ? (JSON.parse(readFileSync(manifest, 'utf8')) as Entry[]) : [];
const checkable = entries.filter(({ model }) => MODELS.includes(model));

async function checkEntry({ file, model, keys, init }: Entry): Promise<Verdict> {
  const read = await readHistory(join(corpus, file));
  const { history, split } = splitKeys(read.history, 'auto');
  expect(split).toBe(keys === 'independent');
  const request = { checkers: ['linearizable'], model, initial: init, nilRead: 'any' } as const;
  return checkHistory(history, request);
}

/** Returns the expected verdict, from a listed deviation, the manifest or the store that generated the history. */
function expected({ file, valid, byConstruction }: Entry): Verdict['valid'] | undefined {
  const deviation = DEVIATIONS.find((each) => file.endsWith(each.file));
  if (deviation !== undefined) return deviation.valid;
  if (byConstruction === true) return true;
  return valid === 'unknown' ? undefined : valid;
}

describe.skipIf(checkable.length === 0)(`history corpus (skipped if ${corpus} is missing)`, () => {
  test.each(checkable.map((entry) => [entry.file, entry] as const))('%s', async (_, entry) => {
    const { valid } = await checkEntry(entry);
    const expectedVerdict = expected(entry);
    if (expectedVerdict === undefined) expect(valid).not.toBe('unknown');
    else expect(valid).toBe(expectedVerdict);
  });

  test('rejects exactly the listed files', async () => {
    const rejected: string[] = [];
    for (const { file } of entries)
      await readHistory(join(corpus, file)).catch((error: unknown) => {
        expect(error).toBeInstanceOf(UserError);
        rejected.push(file);
      });
    expect(rejected).toEqual(REJECTED.map(({ file }) => expect.stringMatching(`${file}$`)));
  });
});
