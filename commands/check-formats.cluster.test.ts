/** Runs the built `hermes check` on a valid and an invalid history in every format that it reads. */
import { mkdirSync, mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeAll, expect, test } from 'vitest';
import { events, operations, rows } from '../src/checkers/analyze/external.case.ts';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { operationFiles, put, range, writeReport } from '../src/history/import/tools/etcd.case.ts';

const dir = testDirectory();

/** Saves a history whose last read returns `read`, and returns the argument that names it. 1 is stale, and 2 is not. */
type Save = (read: number) => string;

function file(name: string, contents: (read: number) => string | Buffer): Save {
  return (read) => {
    const path = join(mkdtempSync(join(dir, 'case-')), name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, contents(read));
    return path;
  };
}

const lines = (all: readonly string[]): string => `${all.join('\n')}\n`;
const records = (read: number): object[] =>
  events(read).map(([process, type, f, value]) => ({ process, type, f, value }));
const keywords = (read: number, format: (...cells: string[]) => string): string =>
  lines(
    events(read).map(([p, type, f, x]) => format(`${p}`, `:${type}`, `:${f}`, `${x ?? 'nil'}`)),
  );
const edn = (read: number): string =>
  keywords(read, (p, type, f, x) => `{:process ${p}, :type ${type}, :f ${f}, :value ${x}}`);
const table = (read: number, separator: string): string[] =>
  [['client', 'op', 'value', 'start', 'end'], ...operations(read).map(Object.values)].map((cells) =>
    cells.join(separator),
  );
const printed = (read: number, format: (...cells: unknown[]) => string): string =>
  lines(operations(read).map((each) => format(...Object.values(each))));
/** One session writes 1 and 2, and then reads. */
const session = (read: number): (readonly [string, number])[] => [
  ['w', 1],
  ['w', 2],
  ['r', read],
];
const etcd = (read: number): string[] =>
  operationFiles([put('a', '1', 2), put('a', '2', 3), range('a', [['a', `${read}`, read + 1]])]);

const FORMATS: Readonly<Record<string, Save>> = {
  'JSON Lines': file('h.jsonl', (read) => rows([{ hermes: 1 }, ...records(read)])),
  'a run directory': (read) => dirname(file('history.jsonl', (x) => rows(records(x)))(read)),
  'a JSON array': file('h.json', (read) => JSON.stringify(records(read))),
  'JSON with other names': file('h.json', (read) => JSON.stringify({ ops: operations(read) })),
  'JSON lists': file('h.json', (read) => JSON.stringify(events(read))),
  'a data frame': file('h.json', (read) =>
    JSON.stringify(
      Object.fromEntries(
        (['client', 'op', 'value', 'start', 'end'] as const).map((name) => [
          name,
          operations(read).map((each) => each[name]),
        ]),
      ),
    ),
  ),
  EDN: file('h.edn', edn),
  'gzipped EDN': file('h.edn.gz', (read) => gzipSync(edn(read))),
  'EDN vectors': file('h.edn', (read) => keywords(read, (...cells) => `[${cells.join(' ')}]`)),
  'EDN in an email': file('mail.txt', (read) => `Hello,\n\n${edn(read)}\nThanks`),
  "Jepsen's store": (read) =>
    join(file('store/test/20260102T030405.000Z/history.edn', edn)(read), '../../..'),
  'history.txt': file('history.txt', (read) => keywords(read, (...cells) => cells.join('\t'))),
  'jepsen.log': file('jepsen.log', (read) =>
    keywords(read, (...cells) => `INFO  jepsen.util - ${cells.join('\t')}`),
  ),
  'elle-cli': file('h.json', (read) =>
    JSON.stringify(
      events(read).map(([process, type, f, x]) => ({
        process,
        type,
        f: 'txn',
        value: [f === 'write' ? ['append', 'x', x] : ['r', 'x', x && [1, 2].slice(0, x)]],
      })),
    ),
  ),
  dbcop: file('h.json', (read) =>
    JSON.stringify([session(read).map(([f, x]) => ({ events: [[f, 0, x]], committed: true }))]),
  ),
  Plume: file('h.txt', (read) => lines(session(read).map(([f, x], i) => `${f}(7,${x},0,${i})`))),
  "Porcupine's operations": file('h.txt', (read) =>
    printed(
      read,
      (client, op, x, call, end) =>
        `{ClientId:${client} Input:{Op:${op} Value:${op === 'read' ? 0 : x}} Call:${call} Output:{Value:${x}} Return:${end}}`,
    ),
  ),
  "Porcupine's visualization": file('h.html', (read) => {
    const History = operations(read).map(({ client, op, value, start: Start, end: End }) => ({
      ClientId: client,
      Start,
      End,
      Description: op === 'read' ? `read() -> ${value}` : `write(${value})`,
    }));
    return `<!doctype html>\n<script>\nconst data = ${JSON.stringify({ Partitions: [{ History }] })}\n</script>`;
  }),
  CSV: file('h.csv', (read) => lines(table(read, ','))),
  "Excel's Unicode text": file('h.txt', (read) =>
    Buffer.from(`\uFEFF${table(read, '\t').join('\r\n')}`, 'utf16le'),
  ),
  "psql's output": file('h.txt', (read) => lines(table(read, ' | ').toSpliced(1, 0, '---+---'))),
  'name=value pairs': file('h.log', (read) =>
    lines(events(read).map(([p, type, f, x]) => `process=${p} type=${type} f=${f} value=${x}`)),
  ),
  "Python's output": file('h.txt', (read) => rows(operations(read)).replaceAll('"', "'")),
  'an etcd report': (read) => writeReport(dir, etcd(read)),
  'a file of an etcd report': (read) =>
    join(writeReport(dir, etcd(read)), 'client-2', 'operations.json'),
  'an etcd report without null fields': (read) =>
    writeReport(
      dir,
      etcd(read).map((text) => text.replaceAll(/"\w+": null,/g, '')),
    ),
  'an etcd report with an idle client': (read) => writeReport(dir, ['', ...etcd(read)]),
  'the directory of an etcd test': (read) => {
    const parent = mkdtempSync(join(dir, 'TestRobustness-'));
    renameSync(writeReport(dir, etcd(3 - read)), join(parent, '1700000000000000001'));
    renameSync(writeReport(dir, etcd(read)), join(parent, '1700000000000000002'));
    return parent;
  },
};

let verdicts: readonly unknown[] = [];

// One process checks all files, because starting one for each would take most of a minute.
beforeAll(async () => {
  const paths = Object.values(FORMATS).flatMap((save) => [save(2), save(1)]);
  const { stdout } = await start(['check', '--json', '--no-report', ...paths]).ended;
  const { results } = JSON.parse(stdout) as { results: { valid?: unknown; error?: unknown }[] };
  verdicts = results.map(({ valid, error }) => valid ?? error);
});

test.each(Object.keys(FORMATS).map((name, i) => [name, i] as const))('%s', (_, i) => {
  expect(verdicts.slice(2 * i, 2 * i + 2)).toEqual([true, false]);
});

test('the flags that the messages offer for uninterpreted fields add up to the verdict', async () => {
  const calls = [
    { op: 'write', value: 1 },
    { op: 'cas', from: 1, onto: 2 },
    { op: 'read', observed: 2 },
  ];
  const save = file('h.jsonl', () =>
    rows(calls.map((call, i) => ({ client: 0, ...call, start: 10 * i + 1, end: 10 * i + 5 }))),
  );
  const args = ['check', '--json', save(0)];
  for (const flag of ['new=onto', 'result=observed']) {
    const { code, stdout } = await start(args).ended;
    expect([code, stdout]).toEqual([2, expect.stringContaining(`--map ${flag}`)]);
    args.push('--map', flag);
  }
  expect(await start(args).ended).toMatchObject({ code: 0 });
});

test('an indeterminate transaction may have aborted under read uncommitted', async () => {
  const save = file('h.edn', () =>
    lines([
      '{:process 0 :type :invoke :f :txn :value [[:append 1 1] [:append 1 2]]}',
      '{:process 1 :type :invoke :f :txn :value [[:append 1 3] [:r 1 nil]]}',
      '{:process 1 :type :ok :f :txn :value [[:append 1 3] [:r 1 [1 3]]]}',
    ]),
  );
  const check = async (model: string): Promise<unknown> =>
    (await start(['check', save(0), '--no-report', '--expect', model]).ended).code;
  expect([await check('read-uncommitted'), await check('read-committed')]).toEqual([0, 1]);
});

test('standard input', async () => {
  const { child, ended } = start(['check', '-']);
  child.stdin.end(edn(1));
  expect(await ended).toMatchObject({ code: 1, stdout: expect.stringContaining('stale read') });
});
