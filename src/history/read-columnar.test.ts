/**
 * The columnar readers must agree with the general reader on complete, chunked and corrupted histories in every format.
 */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { type Random, random } from '../base/random.ts';
import { UserError } from '../base/user-error.ts';
import { callsByKey } from '../checkers/pair-calls.ts';
import { type Columns, isInapplicable, registerColumns } from '../checkers/columns.ts';
import { storeEvents } from '../checkers/elle/store.case.ts';
import { toTxnColumns } from '../checkers/elle/txns.ts';
import { compactRanks } from '../checkers/linearizability/ranks.ts';
import { splitColumnsByKey } from '../checkers/split-columns.ts';
import { randomEvents, registerFamily } from '../checkers/random-history.case.ts';
import type { History, HistoryEvent } from './event.ts';
import { testDirectory } from './directory.case.ts';
import { serializeHistory } from './formats/write-history.ts';
import { splitKeys } from './independent.ts';
import { parseHistory } from './read.ts';
import { readOperations } from './read-operations.ts';
import { blocksToColumns, textToColumns } from './columnar-text.case.ts';
import type { ColumnarHistory } from './columnar/columnar-history.ts';
import { readEvents, readColumnar } from './read-columnar.ts';
import { TXN_KINDS, type Txns } from './columnar/txns.ts';
import { cases } from '../base/cases.case.ts';

const FORMATS = ['jsonl', 'edn', 'elle'] as const;
type Format = (typeof FORMATS)[number];

const text = (history: History, format: Format): string =>
  [...serializeHistory(history, format)].join('');

/** The table dialects: standard CSV, and the variant that European spreadsheets export. */
const TABLES = {
  'a table': ({ events }: History): string =>
    tableOf(['process', 'type', 'f', 'key', 'value', 'time'], events, (cell) =>
      cell.includes(',') ? `"${cell}"` : cell,
    ).join('\n'),
  'a table with semicolons': ({ events }: History): string =>
    tableOf(['Client', 'Event', 'Op', 'Key', 'Value', 'Time ns'], events, (cell) => `"${cell}"`, {
      separator: ';',
      since: 1_700_000_000_000_000_000n,
    }).join('\r\n'),
  'a table of operations': (history: History): string => tableOfOperations(history),
} as const;

/** `none` is the placeholder for a missing end time. */
function tableOfOperations(
  { events }: History,
  write: (time: number) => string = String,
  none = '',
): string {
  const rows = operationsOf(events).map(([invoke, end]) => {
    const value = `"${JSON.stringify((end ?? invoke).value)}"`;
    const times = [write(invoke.time), end === undefined ? none : write(end.time)];
    return [invoke.process, invoke.f, invoke.key, value, ...times, end?.type].join(',');
  });
  return ['client,op,key,value,start,end,status', ...rows].join('\n');
}

/** Pairs invocations with their completions, in completion order. */
function operationsOf(events: readonly HistoryEvent[]): [HistoryEvent, HistoryEvent | undefined][] {
  const open = new Map<number | string, HistoryEvent>();
  const operations: [HistoryEvent, HistoryEvent | undefined][] = [];
  for (const event of events)
    if (event.type === 'invoke') open.set(event.process, event);
    else {
      operations.push([open.get(event.process) as HistoryEvent, event]);
      open.delete(event.process);
    }
  for (const invoke of open.values()) operations.push([invoke, undefined]);
  return operations;
}

function tableOf(
  names: readonly string[],
  events: readonly HistoryEvent[],
  quoted: (cell: string) => string,
  { separator = ',', since = 0n } = {},
): string[] {
  const rows = events.map(({ process, type, f, key, value, time }) => [
    process,
    type,
    f,
    key ?? '',
    value === null ? '' : JSON.stringify(value),
    String(since + BigInt(time)),
  ]);
  return [names, ...rows].map((row) => row.map((cell) => quoted(String(cell))).join(separator));
}

/** Generates a history of three keys that are used sequentially. */
function registers(r: Random): History {
  const events: HistoryEvent[] = [];
  for (const [i, key] of [5, 'x', 70_000].entries())
    for (const event of randomEvents(r, registerFamily(0)))
      events.push({
        ...event,
        key,
        process: (event.process as number) + 100 * i,
        index: events.length,
        time: events.length,
      });
  return { header: { hermes: 1, initial: 0 }, events, nemesis: [] };
}

/** Decodes the columns of a key into plain values. */
function plain({ n, f, operand, newValue, values, ...ranks }: Columns): unknown {
  // Only the general reader's columns have already been compacted.
  const call = ranks.call.slice();
  const ret = ranks.ret.slice();
  compactRanks(call, ret);
  const rows = Array.from({ length: n }, (_, i) => [
    f[i],
    values[operand[i] as number],
    f[i] === 2 ? values[newValue[i] as number] : null,
    call[i],
    ret[i],
  ]);
  return rows;
}

/** Returns the columns from both readers, or undefined for a history that is not of registers. */
function readBothWays(written: string, columnar: ColumnarHistory): [unknown, unknown] {
  const read = parseHistory(written);
  const { history, split } = splitKeys(read.history, read.external ? 'auto' : 'no');
  expect(columnar.split).toBe(split);
  expect(columnar.external).toBe(read.external);
  const calls = callsByKey(history.events);
  const slow = calls.map(({ calls: each }) => registerColumns(each, 0));
  const fast = splitColumnsByKey(columnar, 0, {});
  return [
    slow.some(isInapplicable) ? undefined : slow.map((columns) => plain(columns as Columns)),
    fast?.map(({ columns }) => plain(columns)),
  ];
}

const WRITERS: readonly (readonly [string, (history: History) => string])[] = [
  ...FORMATS.map((format) => [format, (history: History) => text(history, format)] as const),
  ...Object.entries(TABLES),
];

describe.each(WRITERS)('registers as %s', (_, write) => {
  test('yield the same columns as the general reader', () => {
    for (let i = 0; i < 100; i++) {
      const written = write(registers(random(`scan/${i}`)));
      const columnar = textToColumns(written);
      if (columnar === undefined) throw new Error(`seed ${i} was declined by the columnar reader`);
      const [slow, fast] = readBothWays(written, columnar);
      expect(inOrder(fast)).toEqual(inOrder(slow));
    }
  });

  test('yield the same columns for any block size', () => {
    for (let i = 0; i < 30; i++) {
      const written = write(registers(random(`scan/${i}`)));
      const columnar = blocksToColumns(inBlocks(written, random(`blocks/${i}`)));
      expect(columnar).toEqual(textToColumns(written));
    }
  });

  test('are accepted after corruption only if the result matches the general reader', () => {
    let acceptedCorrupt = 0;
    const total = cases(800, 200);
    for (let i = 0; i < total; i++) {
      const r = random(`damage/${i}`);
      const damaged = damage(r, write(registers(r)));
      const columnar = textToColumns(damaged);
      if (columnar === undefined) continue;
      const [slow, fast] = readBothWays(damaged, columnar);
      // Unknown operation names fall back to the general pipeline.
      if (fast === undefined) continue;
      acceptedCorrupt++;
      expect(inOrder(fast)).toEqual(inOrder(slow));
    }
    expect(acceptedCorrupt).toBeGreaterThan(total / 40);
  });
});

const since1970 = 1_700_000_000_000_000_000n;

test.each<[string, (time: number) => string, string?]>([
  ['microseconds since 1970', (time) => String(since1970 / 1000n + BigInt(time))],
  ['nanoseconds since 1970', (time) => String(since1970 + BigInt(time)), '0'],
  [
    'the largest integer as a missing end time',
    (time) => String(since1970 + BigInt(time)),
    `${2n ** 63n - 1n}`,
  ],
  ['a clock that passes a million', (time) => (999_990.25 + time).toFixed(2)],
  ['dates', (time) => new Date(1_700_000_000_000 + time).toISOString()],
])('reads a table of operations with %s', (_, write, none) => {
  for (let i = 0; i < 30; i++) {
    const written = tableOfOperations(registers(random(`scan/${i}`)), write, none);
    const columnar = textToColumns(written);
    if (columnar === undefined) throw new Error(`seed ${i} was declined by the columnar reader`);
    const [slow, fast] = readBothWays(written, columnar);
    expect(inOrder(fast)).toEqual(inOrder(slow));
  }
});

test('leaves a table in which only some times have a fraction to the general reader', () => {
  const write = (time: number): string => String(1_700_000_000 + time + (time > 9 ? 0.5 : 0));
  expect(textToColumns(tableOfOperations(registers(random('scan/1')), write))).toBeUndefined();
});

/** Keys are numbered in order of first appearance, which may differ from the order of their first events. */
const inOrder = (keys: unknown): unknown =>
  (keys as unknown[]).map((key) => JSON.stringify(key)).toSorted();

/** Splits a text into blocks. The first block is long enough to identify the format and the transaction kind. */
function inBlocks(written: string, r: Random): Buffer[] {
  const bytes = Buffer.from(written);
  const blocks: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const length = at === 0 ? 2000 : 1 + r.below(300);
    blocks.push(bytes.subarray(at, at + length));
    at += length;
  }
  return blocks;
}

/** Replaces, deletes or duplicates a few bytes. */
function damage(r: Random, whole: string): string {
  let damaged = whole;
  for (let times = 1 + r.below(2); times > 0; times--) {
    const at = r.below(damaged.length);
    const length = r.below(12);
    const before = damaged.slice(0, at);
    const behind = damaged.slice(at + length);
    const piece = r.below(3) === 0 ? damaged.slice(at, at + 2 * length) : '';
    const other = r.pick([
      '',
      '0',
      '"',
      ' ',
      ',',
      '{',
      '}',
      '[',
      ']',
      ':',
      'x',
      '-',
      '.',
      '\n',
      '\\',
      'é',
      ';',
      '#',
    ]);
    damaged = before + piece + other + behind;
  }
  return damaged;
}

/** Decodes transaction columns into plain values. */
const columns = ({ nameOf, ...txns }: Txns): unknown => ({
  ...txns,
  names: Array.from(txns.v, (v) => nameOf(v)),
});

describe.each(TXN_KINDS)('transactions of %s', (kind) => {
  const history = (seed: string, level: 'serial' | 'rc'): History => ({
    header: { hermes: 1 },
    events: [
      ...storeEvents(random(seed), {
        kind,
        level,
        txns: 60,
        clients: 5,
        keys: 3,
        microsMax: 4,
        crashed: 5,
        aborted: 5,
        writesPerKey: 8,
      }),
    ],
    nemesis: [],
  });
  test.each(FORMATS)('are read as %s with any block size', (format) => {
    for (let i = 0; i < 30; i++) {
      const written = text(history(`txn/${i}`, i % 2 === 0 ? 'serial' : 'rc'), format);
      const columnar = blocksToColumns(inBlocks(written, random(`blocks/${i}`)));
      if (columnar?.txns === undefined)
        throw new Error(`seed ${i} was declined by the columnar reader`);
      const events = parseHistory(written).history.events;
      expect(columns(columnar.txns)).toEqual(columns(toTxnColumns(events, kind)));
    }
  });

  test.each(FORMATS)(
    'are accepted as corrupted %s only if the result matches the general reader',
    (format) => {
      let acceptedCorrupt = 0;
      for (let i = 0; i < 500; i++) {
        const r = random(`damaged txn/${i}`);
        const damaged = damage(r, text(history(`txn/${i % 50}`, 'rc'), format));
        const columnar = textToColumns(damaged, { model: kind });
        if (columnar?.txns === undefined) continue;
        acceptedCorrupt++;
        const events = parseHistory(damaged).history.events;
        expect(columns(columnar.txns)).toEqual(columns(toTxnColumns(events, kind)));
      }
      expect(acceptedCorrupt).toBeGreaterThan(4);
    },
  );
});

test.each([
  '{"process":"nemesis","type":"info","f":"x","value":null}\n',
  '{:process :nemesis, :type :info, :f :kill, :value {"n1" :killed}}\n',
])('reports %s in the same way as the general reader', (written) => {
  const { nemesis } = parseHistory(written).history;
  expect(nemesis).toHaveLength(1);
  expect(textToColumns(written)?.nemesis).toEqual(nemesis);
});

describe('from files', () => {
  const dir = testDirectory();

  test.each(FORMATS)(
    'rereads selected operations from %s, with or without gzip',
    async (format) => {
      const history = registers(random('again'));
      const written = text(history, format);
      const { events } = parseHistory(written).history;
      const wanted = new Set(
        events.filter((e) => e.type === 'invoke' && e.index % 3 === 0).map((e) => e.index),
      );
      const open = new Set<unknown>();
      const expected = events.filter((e) => {
        if (e.type !== 'invoke') return open.delete(e.process);
        if (wanted.has(e.index)) open.add(e.process);
        return wanted.has(e.index);
      });
      const path = join(dir, `h.${format}`);
      await writeFile(path, written);
      await writeFile(`${path}.gz`, gzipSync(written));
      expect(await readEvents(path, wanted)).toEqual(expected);
      expect(await readEvents(`${path}.gz`, wanted)).toEqual(expected);
      for (const all of [wanted.size, 100 * wanted.size])
        expect(await readOperations(path, wanted, all)).toEqual(expected);
      await expect(readOperations(path, new Set([...wanted, 1e6]), 1)).rejects.toThrow(UserError);
      expect((await readColumnar(`${path}.gz`))?.n).toBe((await readColumnar(path))?.n);
      await writeFile(path, `${written.slice(0, 200)}\n[nonsense`);
      await expect(readEvents(path, wanted)).rejects.toThrow(UserError);
    },
  );

  test('notes a truncated tail and declines a file that is not a history', async () => {
    const path = join(dir, 'torn.jsonl');
    await writeFile(
      path,
      '{"hermes":1}\n{"process":0,"type":"invoke","f":"read"}\n{"process":0,"ty',
    );
    expect((await readColumnar(path))?.notes).toEqual([
      'line 3 is truncated (the recorder was stopped while writing it) and was skipped',
    ]);
    await writeFile(path, '{:process 0 :type :invoke :f :write :value 1}\n{:process 0');
    expect((await readColumnar(path))?.notes[0]).toContain('line 2 is truncated');
    expect(await readColumnar(join(dir, 'none'))).toBeUndefined();
    await writeFile(`${path}.gz`, gzipSync('{"hermes":1}\n').subarray(0, 20));
    expect(await readColumnar(`${path}.gz`)).toBeUndefined();
  });
});

const beside = fileURLToPath(new URL('../../../shared/corpus/checkers', import.meta.url));
const corpus = process.env['HERMES_CORPUS'] ?? beside;

test.skipIf(!existsSync(corpus))(
  'agrees with the general reader on all public and generated histories',
  () => {
    const files = globSync('**/*.{edn,edn.gz,jsonl,json}', { cwd: corpus });
    let accepted = 0;
    for (const file of files) {
      const bytes = readFileSync(join(corpus, file));
      const written = (file.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString();
      const columnar = textToColumns(written);
      if (columnar === undefined) continue;
      accepted++;
      if (columnar.txns !== undefined) {
        const { events } = parseHistory(written).history;
        expect(columns(columnar.txns), file).toEqual(
          columns(toTxnColumns(events, columnar.txns.kind)),
        );
      } else {
        const [slow, fast] = readBothWays(written, columnar);
        if (fast !== undefined) expect(fast, file).toEqual(slow);
      }
    }
    expect(accepted).toBeGreaterThan(100);
  },
);
