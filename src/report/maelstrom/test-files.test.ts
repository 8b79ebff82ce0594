/** Tests the charts and pages written next to a test's results, using synthetic histories. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { type Op, sequential } from '../../maelstrom/history.case.ts';
import type { TestEvent } from '../../maelstrom/history.ts';
import { checkTest, writeResults } from '../../maelstrom/store/stored-test.ts';
import { testOptions } from '../../maelstrom/test-flags.ts';
import { writeTestReports } from './test-files.ts';

const all = testDirectory();
let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(all, 'test-'));
  writeFileSync(join(dir, 'messages.jsonl'), '');
});

const read = (...path: string[]): string => readFileSync(join(dir, ...path), 'utf8');

async function write(workload: string, history: readonly TestEvent[]): Promise<void> {
  const flags = {
    workload,
    bin: 'node',
    'node-count': 3,
    concurrency: workload === 'lin-kv' ? '2n' : '1n',
    'time-limit': 1,
    rate: '1',
    nemesis: [],
    'nemesis-interval': '1',
    latency: 0,
    'latency-dist': 'constant',
    topology: 'grid',
    'consistency-models': ['strict-serializable'],
    'key-count': 10,
    'max-txn-length': 4,
    'max-writes-per-key': 16,
  } as const;
  const { options } = testOptions(flags, []);
  const none = { sent: 0, received: 0 };
  const traffic = { clients: none, servers: none };
  const analysis = checkTest({ test: options, history, broken: [], traffic });
  writeResults(dir, analysis);
  await writeTestReports(dir, options, analysis, '<body></body>');
}

test("draws a non-linearizable register in its key's directory", async () => {
  const ops: Op[] = [
    [0, 'write', [7, 1], { ok: [7, 1] }],
    [1, 'read', [7, null], { ok: [7, 3] }],
    [2, 'write', [8, 1], 'info'],
  ];
  await write('lin-kv', sequential(ops));
  expect(read('independent', '7', 'linear.svg')).toContain('✘ read → 3');
  expect(read('independent', '7', 'timeline.html')).toMatch(/class="call ok"[^>]*>read 3</);
  expect(existsSync(join(dir, 'independent', '8', 'linear.svg'))).toBe(false);
  expect(read('timeline.html')).toMatch(/class="call info"[^>]*>write \[8 1\]</);
});

test('includes every operation type, outcome and fault in the charts', async () => {
  const ops: Op[] = [
    [0, 'write', [0, 1], { ok: [0, 1] }],
    [1, 'cas', [0, [2, 3]], 'fail'],
  ];
  const [a, b, c, d] = sequential(ops) as [TestEvent, TestEvent, TestEvent, TestEvent];
  const cut = {
    index: 4,
    time: 1e6,
    process: 'nemesis',
    type: 'info',
    f: 'start-partition',
  } as const;
  const value = { isolated: { n0: ['n1'] } };
  await write('lin-kv', [a, b, c, { ...d, time: 9e9 }, { ...cut, value }]);
  for (const name of ['latency-raw', 'rate']) {
    const drawing = read(`${name}.svg`);
    expect(drawing).toContain('>write ok<');
    expect(drawing).toContain('>cas fail<');
    expect(drawing).toContain('<title>partition</title>');
  }
  expect(read('latency-quantiles.svg')).toContain('>cas 0.99<');
});

test('writes transactional anomalies to elle/ as text and diagrams, replacing older files', async () => {
  mkdirSync(join(dir, 'elle', 'G0'), { recursive: true });
  const ops: Op[] = [
    [0, 'txn', [['append', 5, 1]], { ok: [['append', 5, 1]] }],
    [1, 'txn', [['append', 5, 2]], 'fail'],
    [2, 'txn', [['r', 5, null]], { ok: [['r', 5, [1, 2]]] }],
  ];
  await write('txn-list-append', sequential(ops));
  expect(read('elle', 'G1a.txt')).toMatch(/G1a #0[^]*append 5 2/);
  expect(read('elle', 'G1a', '0.svg')).toContain('<svg');
  expect(existsSync(join(dir, 'elle', 'G0'))).toBe(false);
});

test('counts a message that a consumer received twice', async () => {
  const poll = { ok: [['poll', { k: [[0, 'a']] }]] };
  const ops: Op[] = [
    [0, 'send', [['send', 'k', 'a']], { ok: [['send', 'k', [0, 'a']]] }],
    [1, 'assign', ['k'], { ok: ['k'] }],
    [1, 'poll', [['poll']], poll],
    [1, 'poll', [['poll']], poll],
    [2, 'poll', [['poll']], poll],
  ];
  await write('kafka', sequential(ops));
  expect(read('consume-counts.edn').trim()).toBe(
    '{:distribution {1 1, 2 1}, :dup-counts {"k" {"a" 2}}}',
  );
  expect(read('unseen.svg')).toContain('all keys');
  expect(read('realtime-lag-thread.svg')).toContain('client 1');
});

test('embeds the first problem in play.html without letting a message close the script element', async () => {
  const hostile = '</script>$&';
  const message = { src: 'n0', dest: 'n1', body: { type: 'gossip', text: hostile } };
  const journal = JSON.stringify({ at: 10, type: 'send', id: 0, message });
  writeFileSync(join(dir, 'messages.jsonl'), `${journal}\n`);
  await write('echo', sequential([[0, 'echo', 'a', { ok: 'b' }]]));
  const [, json = ''] =
    /^<body><script [^>]*>([^<]*)<\/script><\/body>$/.exec(read('play.html')) ?? [];
  expect(JSON.parse(json)).toMatchObject({
    wrong: { why: expect.stringContaining('echoed "b"') },
    events: [{ type: 'send', text: JSON.stringify(hostile) }],
  });
});
