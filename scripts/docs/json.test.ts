import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { checkArgument } from '../../src/checkers/analyze/check-argument.ts';
import type { CheckDocument } from '../../src/checkers/analyze/check-document.ts';
import type { CheckRequest } from '../../src/checkers/check.ts';
import { readDoc } from './paths.ts';

let dir = '';
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hermes-json-'));
});
afterAll(() => rm(dir, { recursive: true }));

/** Returns the fields in the first column of the table that follows `line`. */
async function fieldsAfter(line: string): Promise<string[]> {
  const page = readDoc('reference/json.md');
  const [, table = ''] = page.slice(page.indexOf(line)).split('\n\n');
  return table.split('\n').flatMap((row) => {
    const [, first = ''] = row.split('|');
    return Array.from(first.matchAll(/`(\w+)`/g), ([, name]) => name ?? '');
  });
}

async function check(path: string, request: CheckRequest = {}): Promise<CheckDocument> {
  const limits = { timeLimitS: 60, memoryMb: undefined };
  const options = { store: dir, model: undefined, request, limits };
  return (await checkArgument(path, options)).document;
}

/** Writes a history whose reads contradict the order of two appends, and returns its path. */
async function writeInvalidHistory(): Promise<string> {
  const path = join(dir, 'skew.edn');
  const txn = (process: number, request: string, response = request): string[] =>
    [`:invoke, :f :txn, :value [${request}]`, `:ok, :f :txn, :value [${response}]`].map(
      (rest) => `{:process ${process}, :type ${rest}}`,
    );
  const lines = [
    ...txn(0, '[:append 1 1]'),
    ...txn(1, '[:append 1 2]'),
    ...txn(2, '[:r 1 nil]', '[:r 1 [2 1]]'),
    ...txn(3, '[:r 1 nil]', '[:r 1 [2]]'),
    ...txn(4, '[:append 2 7] [:r 3 nil]', '[:append 2 7] [:r 3 nil]'),
  ];
  await writeFile(path, lines.join('\n'));
  return path;
}

async function writeUntimedHistory(): Promise<string> {
  const path = join(dir, 'untimed.edn');
  await writeFile(path, '{:type :ok :value [[:w 1 1]]}\n{:type :ok :value [[:r 1 1]]}');
  return path;
}

/** Writes a history that is not serializable, so that no proof of a stronger model applies, and returns its path. */
async function writeLongFork(): Promise<string> {
  const path = join(dir, 'long-fork.edn');
  const txns = ['[:w 1 1]', '[:w 2 1]', '[:r 1 1] [:r 2 nil]', '[:r 1 nil] [:r 2 1]'];
  await writeFile(path, txns.map((txn) => `{:type :ok :value [${txn}]}`).join('\n'));
  return path;
}

test('the page describes exactly the fields that hermes check prints', async () => {
  const examples = 'histories/examples';
  const documents = [
    await check(`${examples}/valid.jsonl`),
    await check(`${examples}/read-while-invalid.jsonl`),
    await check(`${examples}/valid.jsonl`, { checkers: ['stats'] }),
    await check(`${examples}/valid.jsonl`, { checkers: ['bank'] }),
    await check(await writeInvalidHistory(), { keyAssumptions: ['wfr-keys'] }),
    await check(await writeInvalidHistory(), { consistencyModels: ['read-uncommitted'] }),
    await check(await writeUntimedHistory()),
    await check(await writeLongFork(), { consistencyModels: ['update-serializable'] }),
  ];
  expect(documents.map(({ valid }) => valid)).toEqual([
    true,
    false,
    true,
    'unknown',
    false,
    true,
    true,
    true,
  ]);
  const described = await fieldsAfter('For a single history, the document has these fields:');
  const seen = new Set(documents.flatMap((document) => Object.keys(document)));
  // None of the examples is a weak pass, or has --known.
  expect(new Set([...seen, 'weak', 'weakReason', 'known', 'remainder'])).toEqual(
    new Set(described),
  );
  const anomalies = documents.flatMap((document) => document.anomalies);
  // None of the examples has a watch or a crash.
  expect(new Set([...anomalies.flatMap((anomaly) => Object.keys(anomaly)), 'form'])).toEqual(
    new Set(await fieldsAfter('Each anomaly has these fields:')),
  );
  const consistency = documents.flatMap((document) => Object.keys(document.consistency ?? {}));
  expect(new Set(consistency)).toEqual(
    new Set(await fieldsAfter('`consistency` has these fields:')),
  );
});
