import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import type { UserError } from '../base/user-error.ts';
import { testDirectory } from '../history/directory.case.ts';
import { FileChecker } from '../checkers/analyze/check-in-worker.ts';
import {
  resolveAlgorithm,
  checkerFiles,
  checkerNames,
  consistencyModels,
  initialValue,
  keyAssumptions,
  modelAndCheckers,
} from './check-flags.ts';
import { parseMemoryMb } from './memory-flag.ts';
import {
  type CheckDocuments,
  combineDocuments,
  reportText,
  countVerdicts,
} from './check-report.ts';
import {
  type CheckOptions,
  checkArgument,
  checkArguments,
} from '../checkers/analyze/check-argument.ts';

const line = (process: number, type: string, f: string, value: unknown, key = 1) =>
  JSON.stringify({ process, type, f, key, value });
const STALE = [
  line(0, 'invoke', 'write', 1),
  line(0, 'ok', 'write', 1),
  line(1, 'invoke', 'read', null),
  line(1, 'ok', 'read', null),
  line(2, 'invoke', 'read', null, 2),
  line(2, 'ok', 'read', null, 2),
];
const PHANTOM = [line(1, 'invoke', 'read', null), line(1, 'ok', 'read', 5)];
const GOOD = STALE.map((text) =>
  text.replace('"ok","f":"read","key":1,"value":null', '"ok","f":"read","key":1,"value":1'),
);
const WIDE = [
  ...Array.from({ length: 24 }, (_, p) => line(p, 'invoke', 'write', p % 23)),
  line(90, 'invoke', 'read', null),
  line(90, 'ok', 'read', 99),
];
const MODEL = `export default {
  name: 'anything', init: 0, step: (s: number) => s, key: () => 0,
};`;

const dir = testDirectory();
const file = (name: string) => join(dir, name);
const options = (more: Partial<CheckOptions> = {}): CheckOptions => ({
  store: dir,
  request: {},
  model: undefined,
  limits: { timeLimitS: 60, memoryMb: undefined },
  ...more,
});

beforeAll(async () => {
  for (const [name, lines] of Object.entries({
    STALE,
    GOOD,
    WIDE,
    PHANTOM,
    TORN: [...GOOD, '{"pro'],
  }))
    await writeFile(file(`${name}.jsonl`), lines.join('\n'));
  await writeFile(file('model.ts'), MODEL);
  await writeFile(file('odd.jsonl'), line(0, 'invoke', 'dance', 1));
});

describe('a history file', () => {
  test('is rejected with a model that lacks its operations', async () => {
    await expect(checkArgument(file('GOOD.jsonl'), options({ model: 'queue' }))).rejects.toThrow(
      /--model queue.*does not support the operation "write"/,
    );
  });

  test('that is invalid yields a document, evidence and text', async () => {
    const report = await checkArgument(file('STALE.jsonl'), options());
    expect(combineDocuments([report])).toMatchObject({
      file: file('STALE.jsonl'),
      valid: false,
      anomalies: [{ type: 'nonlinearizable', key: 1, operations: [0, 2] }],
      ops: 3,
      keys: 2,
      checker: 'zones 2 keys',
      checkMs: expect.any(Number),
      evidence: [{ index: 0 }, { index: 1 }, { index: 2 }, { index: 3 }],
      files: { history: file('STALE.jsonl') },
    });
    const text = reportText(report, false);
    expect(text).toContain('key 1: no order of its operations explains what clients saw');
    expect(text).toContain('note         model: register (inferred from the operations)');
    expect(text).toContain(`file         ${file('STALE.jsonl')}`);
  });

  test('is combined with others into one document with the worst verdict', async () => {
    const good = await checkArgument(file('GOOD.jsonl'), options());
    const torn = await checkArgument(file('TORN.jsonl'), options());
    const stale = await checkArgument(file('STALE.jsonl'), options());
    expect(good.document).toMatchObject({ valid: true, evidence: [], power: { found: 3 } });
    expect(torn.document.notes[0]).toMatch(/line 7 is truncated/);
    expect(combineDocuments([good, stale])).toMatchObject({
      valid: false,
      results: [{ valid: true }, { valid: false }],
    });
    expect(combineDocuments([good, torn])).toMatchObject({ valid: true });
  });

  test("that exceeds the time limit is unknown, with the search's progress", async () => {
    const slow = options({
      request: { algorithm: 'wgl', limits: { steps: Number.MAX_SAFE_INTEGER } },
      limits: { timeLimitS: 10, memoryMb: undefined },
    });
    const report = await checkArgument(file('WIDE.jsonl'), slow);
    const { document } = report;
    expect(document).toMatchObject({ valid: 'unknown', reason: 'time' });
    expect(reportText(report, false)).toMatch(
      /try {10}hermes check \S+[\s\\]+--check-time-limit 100/,
    );
    expect(document.why).toMatch(/limit of 10 s\. On key 1, the search was stuck .* 25 concurrent/);
  });

  test('that exceeds the step limit is unknown, with the flag that raises it', async () => {
    const few = options({ request: { algorithm: 'wgl', limits: { steps: 50 } } });
    const { document, tryLine } = await checkArgument(file('WIDE.jsonl'), few);
    expect(document).toMatchObject({ valid: 'unknown', reason: 'budget' });
    expect(tryLine).toBe(`hermes check ${file('WIDE.jsonl')} --steps 500`);
  });

  test('that exceeds the default step limit is offered one that grows with its length', async () => {
    const long = Array.from({ length: 500 }, () => GOOD.slice(0, 2)).flat();
    await writeFile(file('LONG.jsonl'), [...long, ...WIDE].join('\n'));
    const wgl = options({ request: { algorithm: 'wgl' } });
    const { tryLine } = await checkArgument(file('LONG.jsonl'), wgl);
    expect(tryLine).toMatch(new RegExp(` --steps ${10 * (1_000_000 + 200 * 525)}$`));
  });

  test('that exceeds the memory limit is unknown (nightly)', async () => {
    const tight = options({
      request: { algorithm: 'wgl', limits: { steps: Number.MAX_SAFE_INTEGER, bytes: 1e12 } },
      limits: { timeLimitS: 60, memoryMb: 24 },
    });
    const { document, tryLine } = await checkArgument(file('WIDE.jsonl'), tight);
    expect(tryLine).toMatch(/--check-memory 48m$/);
    expect(document).toMatchObject({ valid: 'unknown', reason: 'memory' });
  });

  test('can be checked with a model from a file, and reports operations that fit no model', async () => {
    const mine = await checkArgument(file('STALE.jsonl'), options({ model: file('model.ts') }));
    expect(mine.document).toMatchObject({ valid: true, checker: 'greedy 1 key' });
    await expect(checkArgument(file('odd.jsonl'), options())).rejects.toThrow(
      'no built-in model supports the operation "dance"',
    );
    await expect(checkArgument(file('none.jsonl'), options())).rejects.toThrow(
      'cannot find the history',
    );
  });
});

describe('a checker from a file', () => {
  test('runs with or without the built-in checkers, and gives unknown if it throws', async () => {
    const runCheck = (name: string, body: string) =>
      writeFile(
        file(name),
        `export default { name: 'mine', check(history: { events: unknown[] }) { ${body} } };`,
      );
    await runCheck(
      'strict.ts',
      `return { valid: false, checker: 'mine', operations: 1, keys: 1, anomalies: [{ type: 'odd', why: 'x', operations: [0] }] };`,
    );
    await runCheck('broken.ts', `throw new Error('oh');`);
    const check = async (customCheckers: string[], checkers?: string[]) =>
      (await checkArgument(file('GOOD.jsonl'), options({ customCheckers, request: { checkers } })))
        .document;
    expect(await check([file('strict.ts')])).toMatchObject({
      valid: false,
      checker: 'zones 2 keys; mine',
    });
    expect(await check([file('strict.ts')], [])).toMatchObject({ valid: false, checker: 'mine' });
    const own = options({ customCheckers: [file('strict.ts')], request: { checkers: [] } });
    const { document } = await checkArgument(file('odd.jsonl'), own);
    expect(document).toMatchObject({ valid: false, checker: 'mine' }); // No model has a "dance" operation.
    expect(await check([file('broken.ts')], ['linearizable'])).toMatchObject({
      valid: 'unknown',
      why: expect.stringMatching(/^The checker mine failed: oh \(at .*broken\.ts:1\)\.$/),
    });
  });
});

test("notes independent keys and ignored nil reads in another tool's history", async () => {
  const op = (process: number, type: string, f: string, value: string) =>
    `{:process ${process}, :type :${type}, :f :${f}, :value [9 ${value}]}`;
  await writeFile(
    file('keyed.edn'),
    [
      op(0, 'invoke', 'write', '1'),
      op(0, 'ok', 'write', '1'),
      op(0, 'invoke', 'read', 'nil'),
      op(0, 'ok', 'read', 'nil'),
      op(0, 'invoke', 'read', 'nil'),
      op(0, 'ok', 'read', '1'),
    ].join('\n'),
  );
  const lenient = options({ request: { nilRead: 'any' } });
  const { document } = await checkArgument(file('keyed.edn'), lenient);
  expect(document).toMatchObject({ valid: true, weak: true, keys: 1 });
  expect(document.notes.slice(0, 2)).toEqual([
    'independent: yes (the values are [key value])',
    expect.stringContaining('nil-read: any (1 read of nil is ignored)'),
  ]);
  const strict = options({ request: { nilRead: 'unset' }, independent: 'yes' });
  expect((await checkArgument(file('keyed.edn'), strict)).document.valid).toBe(false);
});

test('reuses one worker for successive files, and replaces it after a failure', async () => {
  const tight = options({
    request: { algorithm: 'wgl', limits: { steps: Number.MAX_SAFE_INTEGER, bytes: 1e12 } },
    limits: { timeLimitS: 60, memoryMb: 24 },
  });
  const checker = new FileChecker(tight.limits);
  try {
    const verdicts = [];
    for (const name of ['GOOD.jsonl', 'WIDE.jsonl', 'GOOD.jsonl'])
      verdicts.push((await checkArgument(file(name), tight, checker)).document.valid);
    expect(verdicts).toEqual([true, 'unknown', true]);
    await expect(checkArgument(file('odd.jsonl'), tight, checker)).rejects.toThrow('dance');
    expect((await checkArgument(file('GOOD.jsonl'), tight, checker)).document.valid).toBe(true);
  } finally {
    await checker.close();
  }
});

describe('flags', () => {
  test("accepts checker files and Knossos's algorithm names", () => {
    expect(checkerFiles(['linearizable,./mine.ts', 'b.js'])).toEqual(['./mine.ts', 'b.js']);
    expect(checkerNames(['linearizable,./mine.ts'])).toEqual(['linearizable']);
    expect(['linear', 'competition', 'wgl'].map((n) => resolveAlgorithm(n as 'wgl'))).toEqual([
      'frontier',
      'auto',
      'wgl',
    ]);
  });

  test('parses --check-memory', () => {
    expect([
      parseMemoryMb('8g'),
      parseMemoryMb('512m'),
      parseMemoryMb('64'),
      parseMemoryMb('1GB'),
    ]).toEqual([8192, 512, 64, 1024]);
    expect(parseMemoryMb(undefined)).toBeGreaterThan(16);
    expect(() => parseMemoryMb('much')).toThrow('expected a size of at least 16m');
    expect(() => parseMemoryMb('2m')).toThrow('expected a size of at least 16m');
  });

  test('parses --init', () => {
    expect([
      initialValue('5'),
      initialValue('null'),
      initialValue('abc'),
      initialValue('[1]'),
    ]).toEqual([5, null, 'abc', [1]]);
    expect(initialValue(undefined)).toBeUndefined();
    expect(() => initialValue('true')).toThrow('a history cannot contain this value');
  });

  test('rejects an unsupported consistency model with a suggestion', () => {
    expect(consistencyModels(['PL-2,snapshot-isolation', 'PSI'])).toHaveLength(3);
    expect(consistencyModels(['READ COMMITTED, :strong-pl-2'])).toEqual([
      'read-committed',
      'strong-PL-2',
    ]);
    expect(consistencyModels(undefined)).toBeUndefined();
    const hint = (name: string): string | undefined => {
      try {
        consistencyModels([name]);
      } catch (error) {
        return (error as UserError).hint;
      }
      return undefined;
    };
    expect(hint('serialisable')).toMatch(/^Did you mean serializable\? Choose from/);
  });

  test('parses the key order assumptions', () => {
    const none = { 'wfr-keys': false, 'sequential-keys': false, 'linearizable-keys': false };
    expect(keyAssumptions(none)).toBeUndefined();
    expect(keyAssumptions({ ...none, 'wfr-keys': true })).toEqual(['wfr-keys']);
  });

  test('parses --checker', () => {
    expect(checkerNames(['linearizable,divergent'])).toEqual(['linearizable', 'divergent']);
    expect(checkerNames(undefined)).toBeUndefined();
    expect(() => checkerNames(['mine'])).toThrow('unknown checker "mine"');
  });
});

test('checks many histories in parallel and in order, despite an unreadable one', async () => {
  const all = async (names: readonly string[]) => {
    const found = [];
    for await (const report of checkArguments(names.map(file), options())) found.push(report);
    return found;
  };
  const names = [
    'GOOD.jsonl',
    'STALE.jsonl',
    'odd.jsonl',
    'TORN.jsonl',
    'GOOD.jsonl',
    'STALE.jsonl',
  ];
  const found = await all(names);
  const document = combineDocuments(found) as CheckDocuments;
  expect(document.results.map((each) => each.file)).toEqual(names.map(file));
  const alone = names.map(async (name) => {
    if (name === 'odd.jsonl') return undefined;
    return (await checkArgument(file(name), options())).document.valid;
  });
  expect(document.results.map((each) => ('valid' in each ? each.valid : undefined))).toEqual(
    await Promise.all(alone),
  );
  expect(document.results[2]).toMatchObject({
    error: { message: expect.stringMatching(/odd\.jsonl.*dance/) },
  });
  expect(combineDocuments(await all(['GOOD.jsonl', 'odd.jsonl']))).toMatchObject({
    valid: 'unknown',
  });
  await expect(all(['odd.jsonl'])).rejects.toThrow('dance');
  expect(countVerdicts(found)).toBe('6 histories: 3 valid, 2 invalid, 1 not read');
});

test('distinguishes files with the same name by their directory', async () => {
  const paths = ['one', 'two'].map((dir) => file(join(dir, 'history.edn')));
  for (const path of paths) {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, '{:process 0, :type :ok, :f :read}');
  }
  const output: string[] = [];
  for await (const found of checkArguments(paths, options()))
    output.push('error' in found ? found.error.message : '');
  for (const [i, path] of paths.entries())
    expect(output[i]).toContain(`${path}, line 1: an "ok" for process 0`);
});

test('suggested commands keep the typed flags and list a raised limit once', async () => {
  const request = { limits: { steps: 50 }, algorithm: 'wgl' } as const;
  const typed = ['--algorithm wgl', '--steps 50'];
  const { again, tryLine } = await checkArgument(file('WIDE.jsonl'), options({ request, typed }));
  expect(again).toBe(`hermes check ${file('WIDE.jsonl')} --algorithm wgl --steps 50`);
  expect(tryLine).toBe(`hermes check ${file('WIDE.jsonl')} --algorithm wgl --steps 500`);
});

test('notes the choices that a flag or a default made', async () => {
  const notes = async (name: string, request: CheckOptions['request']) =>
    (await checkArgument(file(name), options({ request }))).document.notes.join('; ');
  expect(await notes('PHANTOM.jsonl', {})).toContain('initial value: absent');
  expect(await notes('STALE.jsonl', {})).not.toContain('initial value:');
  expect(await notes('STALE.jsonl', { initial: 7 })).toContain('initial value: 7 (--init)');
  const requested = await notes('GOOD.jsonl', { nilRead: 'unset', failedCas: 'observed' });
  expect(requested).toMatch(/nil-read: unset .*failed-cas: observed/);
});

test('rejects consistency models for a history without transactions', async () => {
  const request = { consistencyModels: ['serializable'] };
  await expect(checkArgument(file('GOOD.jsonl'), { ...options(), request })).rejects.toThrow(
    /not checked as a transactional history, so --expect/,
  );
});

test.each([
  ['bank', undefined, ['bank']],
  ['set', 'set', undefined],
  ['fifo-queue', 'queue', undefined],
  ['knossos-cas-register', 'cas-register', undefined],
  ['CASRegister', 'cas-register', undefined],
  ['jepsen-set-full', undefined, ['set-full']],
  ['./Register', './Register', undefined],
])('accepts --model %s as elle-cli and Knossos spell it', (given, model, checkers) => {
  expect(modelAndCheckers(given, undefined)).toEqual({ model, checkers });
});

test('escapes terminal control characters in names from a history', async () => {
  const reported = { process: '\u001B[2Jc', f: 'read', key: '\u001B]0;title\u0007' };
  const events = [
    { ...reported, type: 'invoke' },
    { ...reported, type: 'ok', value: 5 },
  ];
  await writeFile(file('steering.jsonl'), events.map((e) => JSON.stringify(e)).join('\n'));
  const report = await checkArgument(file('steering.jsonl'), options());
  for (const color of [false, true]) {
    const text = reportText(report, color);
    expect(text).toContain('key \uFFFD]0;title\uFFFD');
    expect(text).toContain('process \uFFFD[2Jc');
    expect(text.includes('\u001B')).toBe(color);
  }
});
