/** Tests the conventions that other tools use for keys, responses and operations. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { normalizeHistory } from './import/normalize-history.ts';
import { serializeHistory } from '../../history/formats/write-history.ts';
import { parseHistory } from '../../history/read.ts';
import { dir, events, checkText, testFormats, operations, rows } from './external.case.ts';

/** Returns an EDN invocation and its completion. */
function op(process: number, f: string, request: unknown, response = request): string {
  return [request, response]
    .map((value, i) => {
      const type = i === 0 ? 'invoke' : 'ok';
      return `{:process ${process} :type :${type} :f :${f} :value ${String(value)}}\n`;
    })
    .join('');
}

/**
 * Writes 1 and then 2 to key a, writes and reads 3 on key b, and then reads a. The history is always invalid as a
 * single register.
 */
function onTwoKeys(
  written: (key: string, value: number) => string,
  request: (key: string) => string,
  response = written,
): (read: number) => string {
  return (read) =>
    op(0, 'write', written('a', 1)) +
    op(0, 'write', written('a', 2)) +
    op(0, 'write', written('b', 3)) +
    op(1, 'read', request('b'), response('b', 3)) +
    op(1, 'read', request('a'), response('a', read));
}

const pair = (key: string, value: number): string => `["${key}" ${value}]`;
const bare = (key: string): string => `"${key}"`;
const alone = (_: string, value: number): string => String(value);

describe('keys embedded in values', () => {
  const forms = {
    'reads are invoked with only the key': onTwoKeys(pair, bare),
    'with the key in a list': onTwoKeys(pair, (key) => `["${key}"]`),
    'reads return only the value': onTwoKeys(pair, bare, alone),
    'the first operation is such a read': (read: number) =>
      op(2, 'read', '"a"', 'nil') + onTwoKeys(pair, bare, alone)(read),
    'named key and value fields': onTwoKeys(
      (key, value) => `{:key "${key}" :value ${value}}`,
      (key) => `{:key "${key}"}`,
    ),
  };
  testFormats({
    ...forms,
    'the same in JSON': (read) =>
      rows(
        events(read).map(([process, type, f, value]) => ({
          process,
          type,
          f,
          value: { key: 'a', ...(value !== null && { value }) },
        })),
      ),
  });

  test.each(Object.entries(forms))('%s: convert preserves the verdict', async (_, form) => {
    for (const read of [1, 2]) {
      const { history } = normalizeHistory(parseHistory(form(read), 'history.edn'));
      const converted = [...serializeHistory(history, 'edn')].join('');
      expect(await checkText(converted)).toMatch(read === 1 ? /^false/ : /^true/);
    }
  });

  test('accepts a cas with named key, old and new fields', async () => {
    const before = op(0, 'write', '{:key 7 :value 1}') + op(0, 'cas', '{:key 7 :from 1 :to 2}');
    const read = (value: number): string => op(1, 'read', '{:key 7}', `{:key 7 :value ${value}}`);
    expect(await checkText(before + read(2))).toMatch(/^true/);
    expect(await checkText(before + read(1))).toMatch(/^false/);
  });

  test('treats a map as one value if reads have no argument or --independent no is given', async () => {
    const a = '{:key "a" :value 1}';
    const b = '{:key "b" :value 2}';
    const written = op(0, 'write', a) + op(0, 'write', b);
    expect(await checkText(written + op(1, 'read', 'nil', a))).toMatch(/^false/);
    expect(await checkText(onTwoKeys(pair, bare)(2), { independent: 'no' })).toMatch(/^false/);
  });

  test('treats multi-key maps as transactions', async () => {
    const written = op(0, 'write', '{:x 1 :y 1}') + op(0, 'write', '{:x 2 :y 2}');
    const read = (y: number): string => op(1, 'read', '{:x nil :y nil}', `{:x 2 :y ${y}}`);
    expect(await checkText(written + read(2))).toMatch(/^true\n.*treated as a transaction/);
    expect(await checkText(written + read(1))).toMatch(/^false/);
  });

  test.each([
    ['txn', 'txn', 'w', 'r'],
    ['write', 'read', 'write', 'read'],
  ])('treats transactions under different keys as independent: %s', async (writes, reads, w, r) => {
    const history = (read: number): string =>
      op(0, writes, `[1 [[:${w} :x 1]]]`) +
      op(0, writes, `[2 [[:${w} :x 2]]]`) +
      op(1, reads, `[1 [[:${r} :x nil]]]`, `[1 [[:${r} :x ${read}]]]`);
    for (const request of [{}, { independent: 'yes' }, { model: 'multi-register' }] as const) {
      expect(await checkText(history(1), request)).toMatch(/^true/);
      expect(await checkText(history(2), request)).toMatch(/^false/);
    }
  });
});

describe('reads of an absent key', () => {
  const table = (...all: readonly string[]): string =>
    ['client,op,value,start,end', ...all.map((row, i) => `0,${row},${2 * i},${2 * i + 1}`)].join(
      '\n',
    );

  test.each(['(nil)', '<nil>', 'undefined', 'NOT_FOUND', 'ErrNoKey', 'N/A', '-'])(
    'treats %s as nil',
    async (word) => {
      expect(await checkText(table(`read,${word}`, 'write,1', 'read,1'))).toMatch(
        /^true\n[^]*is treated as nil, because it was never written/,
      );
      expect(await checkText(table('write,1', `read,${word}`))).toMatch(/^false\n.*returned nil/);
    },
  );

  test('distinguishes an explicit not-found result from nil in a Jepsen history', async () => {
    const written = op(0, 'write', 1);
    expect(await checkText(written + op(1, 'read', 'nil', ':not-found'))).toMatch(/^false/);
  });

  test('keeps the marker as a value if it was written or is the initial value', async () => {
    const wrong = table('write,missing', 'read,missing', 'write,1', 'read,missing');
    expect(await checkText(wrong)).toMatch(/^false\n.*returned "missing"/);
    // A comment forces the general reader.
    const request = { request: { initial: 'missing' } };
    const found = op(0, 'read', 'nil', ':missing') + op(0, 'write', 1) + op(0, 'read', 'nil', 1);
    for (const text of [found, `${found}{:process 0 :type :info :f :done}`])
      expect(await checkText(text, request)).toMatch(/^true(?![^]*treated as nil)/);
  });

  test('passes the marker unchanged to a custom checker', async () => {
    const path = join(dir, 'sees-word.mjs');
    const check = "(h) => h.events[1].value === 'missing' ? { valid: true } : undefined";
    writeFileSync(path, `export default { name: 'word', check: ${check} };`);
    const request = { customCheckers: [path], request: { checkers: [] } };
    expect(await checkText(op(0, 'read', 'nil', ':missing'), request)).toMatch(/^true/);
  });

  test('accepts a not-found flag together with a Go zero value', async () => {
    const missed = { client: 1, op: 'read', value: 0, found: false };
    const all = operations(2);
    expect(await checkText(rows([{ ...missed, start: 0, end: 0.5 }, ...all]))).toMatch(/^true/);
    expect(await checkText(rows([...all, { ...missed, start: 7, end: 8 }]))).toMatch(
      /^false\n.*returned nil/,
    );
  });
});

describe('events', () => {
  const lines =
    (line: (process: number, type: string, f: string, value: number | 'nil') => string) =>
    (read: number): string =>
      events(read)
        .map(([process, type, f, value]) => line(process, type, f, value ?? 'nil'))
        .join('\n');
  const vectors = lines((p, type, f, value) => `[${p}\t:${type} :${f} ${value}]`);
  testFormats({
    'as vectors, as in old Knossos data': vectors,
    'all in one vector': (read) => `[${vectors(read).replaceAll('\n', ' ')}]`,
    'typed without colons': lines((...fields) => fields.join(' ')),
    'the same with a key': lines((p, type, f, value) => `${p} ${type} ${f} x ${value}`),
    'with namespaces': lines(
      (p, type, f, v) => `{:process ${p} :type :${type} :f :db/${f} :value ${v}}`,
    ),
    'with two times': (read) =>
      rows(
        events(read).map(([client, type, f, value], time) => ({
          type,
          f,
          value,
          client,
          time,
          timestamp: 1_700_000_000 + time,
        })),
      ),
    'with a comment between them': (read) =>
      `${op(0, 'write', 1)}{:process 0 :type :info :f :log :value "hi"}\n${op(0, 'write', 2)}${op(1, 'final-read', 'nil', read)}`,
    'with ok instead of the written value': (read) =>
      op(0, 'write', 1, ':ok') + op(0, 'cas', '[1 2]', true) + op(1, 'read', 'nil', read),
    'with false where a cas found another value': (read) =>
      op(0, 'write', 1) +
      op(0, 'write', 2) +
      op(0, 'cas', '[5 1]', false) +
      op(1, 'read', 'nil', read),
    'with a cas whose old value is in a separate field': (read) =>
      rows([
        { client: 2, op: 'cas', old: null, value: 7, start: 0, end: 0.5 },
        ...operations(read),
      ]),
  });

  test('does not ignore an unmatched completion if other processes invoke that operation', async () => {
    const text = `${op(0, 'store', 1)}{:process 1 :type :info :f :store :value 2}`;
    expect(await checkText(text)).toMatch(/^rejected: .*line 3: an "info" for process 1/);
  });

  test.each(['', 'INFO  jepsen.util - '])(
    'renames the operations of "%s0 :ok" with --map',
    async (head) => {
      const text = lines((p, type, f, v) => `${head}${p}\t:${type}\t:${f[0]}-it\t${v}`);
      expect(await checkText(text(1), { map: 'read=r-it,write=w-it' })).toMatch(/^false/);
      expect(await checkText(text(2), { map: 'read=r-it,write=w-it' })).toMatch(/^true/);
    },
  );

  test.each([
    ['W', 'R'],
    ['put', 'get'],
    ['SET', 'Read'],
  ])('accepts micro-operations named %s and %s', async (w, r) => {
    const history = (read: number): string =>
      op(0, 'txn', `[[:${w} :x 1]]`) + op(1, 'txn', `[[:${r} :x nil]]`, `[[:${r} :x ${read}]]`);
    expect(await checkText(history(1))).toMatch(/^true/);
    expect(await checkText(history(2))).toMatch(/^false\ngarbage-read/);
  });

  test('passes micro-operations to a custom model under their original names', async () => {
    const path = join(dir, 'puts.mjs');
    const step = "(s, op) => (op.value[0][0] === 'put' ? s : undefined)";
    writeFileSync(path, `export default { name: 'puts', init: 0, key: (s) => s, step: ${step} };`);
    expect(await checkText(op(0, 'txn', '[[:put :x 1]]'), { model: path })).toMatch(/^true/);
  });

  test.each(['final-read', 'db/read'])(
    'passes %s to a custom checker under its original name',
    async (f) => {
      const path = join(dir, `sees-${f.length}.mjs`);
      const check = `(h) => h.events[2].f === '${f}' ? { valid: true } : undefined`;
      writeFileSync(path, `export default { name: 'name', check: ${check} };`);
      const request = { customCheckers: [path], request: { checkers: [] } };
      expect(await checkText(op(0, 'write', 1) + op(0, f, 'nil', 1), request)).toMatch(/^true/);
    },
  );

  test('rejects checker output as a history', async () => {
    expect(await checkText('{:perf {:valid? true},\n :valid? false}')).toMatch(
      /^rejected: .*pass that test's history.edn/,
    );
  });

  // Regression test: learning the layout of each such row used to take seconds.
  test('reads a table with long lists', async () => {
    const elements = Array.from({ length: 1500 }, (_, i) => i);
    const added = elements.map((i) => `0,add,${i},${2 * i},${2 * i + 1}`);
    const read = elements
      .slice(-150)
      .map((i) => `1,read,"[${elements.slice(0, i).join()}]",${2 * i - 1},${2 * i}`);
    expect(await checkText(['client,op,value,start,end', ...read, ...added].join('\n'))).toMatch(
      /^true/,
    );
  });
});

describe('EDN values and events', () => {
  test.each([
    ['#{1 2 10}', '#{10 2 1}', '#{1 2 11}'],
    ['#{:a "b" nil}', '#{nil "b" :a}', '#{:a "b" 0}'],
    ['{:k #{[1 2] [2 1] 3}}', '{:k #{3 [2 1] [1 2]}}', '{:k #{3 [2 1] [1 3]}}'],
  ])('treats the set %s as equal to %s and different from %s', async (written, same, other) => {
    const read = (value: string): string => op(0, 'write', written) + op(1, 'read', 'nil', value);
    expect(await checkText(read(same))).toMatch(/^true/);
    expect(await checkText(read(other))).toMatch(/^false/);
  });

  const plain = (read: number): string =>
    op(0, 'write', 1) + op(0, 'write', 2) + op(1, 'read', 'nil', read);
  testFormats({
    'with strings as field names': (read) => plain(read).replaceAll(/:(\w+)/g, '"$1"'),
    'lines that only log or sleep': (read) =>
      `{:type :log :value "go"}\n${plain(read)}{:type :sleep :value 1 :process 0}\n`,
  });

  test('does not mistake per-node sets for elements', async () => {
    const text = op(0, 'add', 1) + op(1, 'read', 'nil', '{"n1" #{1} "n2" #{1}}');
    expect(await checkText(text)).toMatch(/^rejected: the read at event 3 returned a map of sets/);
  });

  test('does not treat a non-map response to a multi-key read as nil', async () => {
    const text = op(1, 'read', '{:x nil :y nil}', '7') + op(0, 'write', '{:x 1 :y 2}');
    expect(await checkText(text)).toMatch(/^false\n.*returned 7/);
  });
});
