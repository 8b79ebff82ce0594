/** Tests that converting a history preserves the verdict of every checker and model. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeModelHistory } from '../../bench/model-histories.ts';
import { type BenchObject, OBJECTS } from '../../bench/model-objects.ts';
import { cases } from '../base/cases.case.ts';
import { type Random, random } from '../base/random.ts';
import { CHECKER_NAMES } from '../checkers/check-names.ts';
import { checkJob } from '../checkers/analyze/check-job.ts';
import { testDirectory } from '../history/directory.case.ts';
import { FORMATS } from '../history/formats/write-history.ts';
import { convertHistory } from './convert-history.ts';

const store = testDirectory();

type Writer = (path: string, isFaulty: boolean, seed: string) => void;

function benchmark(name: string): Writer {
  return (path, isFaulty, seed) =>
    writeModelHistory(path, OBJECTS.get(name) as BenchObject, { operations: 1500, isFaulty, seed });
}

/** Writes events as JSON Lines. */
function recorded(generate: (r: Random, isFaulty: boolean) => object[]): Writer {
  return (path, isFaulty, seed) =>
    writeFileSync(
      path,
      generate(random(seed), isFaulty)
        .map((event) => `${JSON.stringify(event)}\n`)
        .join(''),
    );
}

function call(process: number, f: string, value: unknown, response: object = {}): object[] {
  return [
    { process, type: 'invoke', f, value },
    { process, type: 'ok', f, value, ...response },
  ];
}

/** Clients append to a list and read it. A faulty read omits the first half. */
function appends(isTxn: boolean): Writer {
  return recorded((r, isFaulty) => {
    const items: number[] = [];
    const run = (f: string, value: unknown, result = value): object[] =>
      isTxn
        ? call(r.below(3), 'txn', [[f, 1, value]], { value: [[f, 1, result]] })
        : call(r.below(3), f === 'r' ? 'read' : f, value, { value: result });
    return Array.from({ length: 40 }, (_, i) => [
      ...run('append', items.push(i + 1)),
      ...run('r', null, items.slice(isFaulty && i === 39 ? 20 : 0)),
    ]).flat();
  });
}

/** The histories of the checkers that have no benchmark of their own. */
const WRITERS: Readonly<Record<string, Writer>> = {
  linearizable: benchmark('model register'),
  'set-full-linearizable': benchmark('set'),
  'list-after-write': benchmark('set'),
  elle: appends(true),
  divergent: recorded((r, isFaulty) => {
    const value = r.below(100);
    const sample = { process: 'final', type: 'ok', f: 'peek', key: 1 };
    return [
      ...call(0, 'write', value).map((event) => ({ ...event, key: 1 })),
      { ...sample, node: 'n1', value },
      { ...sample, node: 'n2', value: value + Number(isFaulty) },
    ];
  }),
  invariants: recorded((r, isFaulty) => [
    { hermes: 1, checks: ['invariants'] },
    ...['invoke', 'ok'].flatMap((type) =>
      r.shuffle([0, 1, 2]).map((process) => ({ process, type, f: 'book', value: process })),
    ),
    ...call(0, 'invariants', null, {
      result: isFaulty ? [['unique', 1, ['room'], [[`${r.below(9)}`]]]] : [],
    }),
  ]),
};

// These checkers read observer events, which only the format of hermes has.
const CONVERTIBLE = CHECKER_NAMES.filter((name) => name !== 'assertions' && name !== 'suite');

// This history has the form of a register's, and a model file needs seconds for each refutation of it.
const OBJECT_NAMES = [...OBJECTS.keys()].filter((name) => name !== 'model file, unique values');

test.each([...new Set([...OBJECT_NAMES, ...CONVERTIBLE])])(
  'every format keeps the verdicts of %s',
  async (title) => {
    const object = OBJECTS.get(title);
    const [flag, name = title] = object?.flags ?? [];
    const write = object ? benchmark(title) : (WRITERS[title] ?? appends(false));
    const job =
      flag === '--model' ? { model: name, request: {} } : { request: { checkers: [name] } };
    const assumptions =
      /^set(?:-full)?$/.test(title) && flag !== '--model' ? { 'final-reads': 'yes' } : undefined;
    const check = async (path: string): Promise<unknown> =>
      (await checkJob({ ...job, path, assumptions })).verdict.valid;
    const original = join(store, 'original');
    const verdicts = new Set<unknown>();
    for (let i = 0; i < cases(2, 2); i++) {
      write(original, i % 2 === 1, `convert/${i}`);
      const verdict = await check(original);
      verdicts.add(verdict);
      for (const to of FORMATS) {
        const path = join(store, `copy.${to}`);
        await convertHistory(original, path, { to, store });
        expect(await check(path), `case ${i} as ${to}`).toBe(verdict);
      }
    }
    expect([...verdicts]).toEqual(object?.hasNoAnomalies === true ? [true] : [true, false]);
  },
);
