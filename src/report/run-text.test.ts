import { expect, test } from 'vitest';
import type { Results } from '../runner/run/results/results.ts';
import { selectPassLines } from './brief-summary.ts';
import { describePowerLoss, runLines } from './run-text.ts';
import { labelled, type Line } from './text.ts';

const RESULTS = {
  system: 'etcd',
  build: { version: '3.5.0', path: '/bin/etcd', sha256: '0123456789abcdef' },
  nodes: ['n1', 'n2', 'n3'],
  workload: 'rmw',
  clients: 5,
  valid: true,
  finalReads: 50,
  outcomes: { ok: 1733, mismatch: 0, fail: 1, info: 9 },
  operations: { read: { ok: 1733, mismatch: 0, fail: 1, info: 9, p50Ms: 0.21, p99Ms: 1.9 } },
  anomalies: [],
  errors: [],
  durationMs: 15_700,
  interrupted: false,
  faults: [],
  faultKinds: [
    {
      kind: 'partition',
      begun: 14,
      bitten: 13,
      gapMs: 1210,
      recoveryMedianMs: 120,
      recoveryWorstMs: 315,
      unrecovered: 2,
    },
    {
      kind: 'kill',
      begun: 1,
      bitten: 1,
      gapMs: 610,
      recoveryMedianMs: 1020,
      recoveryWorstMs: 1020,
      unrecovered: 0,
    },
    {
      kind: 'messages',
      begun: 2,
      bitten: 2,
      gapMs: 0,
      recoveryMedianMs: 0,
      recoveryWorstMs: 0,
      unrecovered: 0,
    },
    {
      kind: 'member',
      begun: 1,
      bitten: 1,
      gapMs: 0,
      recoveryMedianMs: null,
      recoveryWorstMs: null,
      unrecovered: 1,
    },
  ],
  skipped: [
    { kind: 'loss', reason: 'TCP has no packets here' },
    { kind: 'link', reason: 'no netem' },
  ],
  service: { longestGapMs: 2260, longestGapNode: 'n4' },
  epochs: { first: 1, last: 8 },
  recorder: { loopDelay: { p50Ms: 1, p99Ms: 2, maxMs: 3 } },
  left: [],
  longestFaultMs: {},
  onlineViolation: null,
  deferredChecks: [],
  notes: [],
  files: { dir: '/tmp/x', throughput: '/tmp/x/throughput.svg', report: '/tmp/x/report.html' },
  again: 'hermes fuzz --seed 7',
} as unknown as Results;

function lines(more: Partial<Results> = {}, verbose = false): string[] {
  return runLines({ ...RESULTS, ...more }, { verbose }).map(([label, text]) => `${label}: ${text}`);
}

test('summarizes the test, the operations and the faults', () => {
  expect(lines()).toMatchInlineSnapshot(`
    [
      "tested: etcd 3.5.0, 3 nodes, rmw workload, 5 clients, 15.7 s",
      "operations: 1,733 of 1,743 succeeded, followed by 50 final reads",
      "faults: 17 of 18 took effect: partition (13 of 14), kill, messages, member",
      "skipped: loss: TCP has no packets here",
      ": link: no netem",
      "report: /tmp/x/report.html",
      "repeat: hermes fuzz --seed 7",
    ]
  `);
});

test('--verbose adds latencies and the outage and recovery time of each kind of fault', () => {
  expect(lines({}, true)).toMatchInlineSnapshot(`
    [
      "tested: etcd 3.5.0, 3 nodes, rmw workload, 5 clients, 15.7 s",
      "operations: 1,733 of 1,743 succeeded, followed by 50 final reads",
      ": name     ok  fail  info   median     p99",
      ": read  1,733     1     9  0.21 ms  1.9 ms",
      "faults: 17 of 18 took effect: partition (13 of 14), kill, messages, member",
      ": kind       effective  outage  median recovery",
      ": partition      13/14  1.21 s  120 ms, max 315 ms, 2 never",
      ": kill             1/1  610 ms  1.02 s",
      ": messages         2/2    0 ms  0 ms",
      ": member           1/1    0 ms  1 never",
      "skipped: loss: TCP has no packets here",
      ": link: no netem",
      "outage: clients of n4 were not served for up to 2.26 s",
      "executable: /bin/etcd (sha256 0123456789ab…)",
      "views: 7 view changes, epoch 1 to 8",
      "report: /tmp/x/report.html",
      "repeat: hermes fuzz --seed 7",
    ]
  `);
});

test('omits empty sections', () => {
  const quiet = {
    faults: [],
    faultKinds: [],
    skipped: [],
    service: { longestGapMs: 0, longestGapNode: null },
    epochs: { first: 1, last: 1 },
    files: { dir: '/tmp/x' },
  };
  const labels = lines(quiet).map((line) => line.split(':')[0]);
  expect(labels.filter(Boolean)).toEqual(['tested', 'operations', 'faults', 'files', 'repeat']);
  expect(lines(quiet, true).join()).not.toContain('view');
  expect(lines({ epochs: null }, true).join()).not.toContain('view');
});

test('shows the caveat, the logs and the most frequent errors', () => {
  const errors = ['timeout', 'HTTP 503', 'reset', 'other'].map((error, i) => ({
    error,
    count: 9 - i,
  }));
  const logs = { n1: ['a', 'b'] };
  expect(lines({ valid: 'unknown', errors, caveat: 'Failovers lose writes.', logs })).toEqual(
    expect.arrayContaining([
      'caveat: Failovers lose writes.',
      'log of n1: a',
      ': b',
      'errors: 9 × timeout',
      ': 7 × reset (and 1 other kind)',
    ]),
  );
});

test('reports an interruption, leftovers, notes and a slow recorder', () => {
  const results = {
    interrupted: true,
    left: ['a namespace'],
    notes: ['kill was retried', 'the supervisor exited'],
    recorder: { loopDelay: { p50Ms: 1, p99Ms: 40, maxMs: 90 } },
  };
  const text = lines(results).join('\n');
  expect(text).toContain('interrupted: only the history up to then was checked');
  expect(text).toContain('not removed: a namespace');
  expect(text).toContain('note: kill was retried\nnote: the supervisor exited');
  expect(lines(results, true).join('\n')).toContain('p99 40 ms, max 90 ms');
});

test('reports a violation that the online check detected, and the checks that it deferred', () => {
  const onlineViolation = { atMs: 1234, f: 'read', key: 7, event: 88, stopped: true };
  expect(lines({ onlineViolation })).toContain(
    'detected: 1.23 s into the run, at the read of key 7 (event 88); no further operation was started',
  );
  expect(
    lines({ deferredChecks: ['1 key: a value is written twice', 'set, stats'] }, true),
  ).toContain('deferred: 1 key: a value is written twice; set, stats');
});

test('suggests shrinking only for an invalid run', () => {
  expect(lines({ valid: false })).toContain('shrink: hermes shrink /tmp/x/');
  expect(lines({ valid: true }).join('\n')).not.toContain('shrink');
});

const UNTESTED = Array.from({ length: 20 }, (_, i) => `fault ${i} (try --nemesis ${i})`);

test('a pass takes eight lines, and keeps its weakness', () => {
  const notes = ['one', 'two', 'three', 'four'];
  const all: Line[] = [
    ['weak', 'the leader never changed'],
    ...runLines({ ...RESULTS, notes, untested: UNTESTED }),
  ];
  expect(selectPassLines(all).flatMap(labelled).join('\n')).toMatchInlineSnapshot(`
    "  weak         the leader never changed
      tested       etcd 3.5.0, 3 nodes, rmw workload, 5 clients, 15.7 s
      faults       17 of 18 took effect: partition (13 of 14), kill, messages,
                   member
      not tested   fault 0, fault 1, fault 2, fault 3, fault 4, fault 5, fault 6,
                   fault 7, fault 8, fault 9, fault 10 and 9 more (see --verbose)
      note         one
      report       /tmp/x/report.html"
  `);
  expect(lines({ untested: UNTESTED }, true)).toContain(`not tested: ${UNTESTED.join(', ')}`);
});

test('a long weakness displaces only the optional lines of a pass', () => {
  const all: Line[] = [
    ['weak', 'word '.repeat(200)],
    ...runLines({ ...RESULTS, shortfalls: ['only 1 of the 2 operations were sent'] }),
  ];
  const labels = selectPassLines(all).map(([label]) => label);
  expect(labels).toEqual(['weak', 'tested', 'shortfall', 'faults', 'report']);
});

test('the notes do not repeat a warning', () => {
  const all = runLines({ ...RESULTS, notes: ['early', 'late'] }, { warnings: ['early'] });
  expect(all.filter(([label]) => label === 'note')).toEqual([['note', 'late']]);
});

test('a fault whose nodes were all spared counts as skipped', () => {
  const faults = [{ kind: 'kill', nodes: [], counters: { spared: 1 } }] as never;
  expect(lines({ faults }).join('\n')).toContain('member; 1 more skipped to preserve the data');
});

test.each([
  [2000, true],
  [68_000, false],
])(
  'a power loss at %i ms may explain an outage that ended earlier than 50 s: %s',
  (startMs, isNamed) => {
    const results = {
      valid: 'unknown',
      why: 'No client was served for 44 s',
      anomalies: [],
      protocol: '',
      stall: { startMs: 2000, lengthMs: 44_000 },
      faults: [{ kind: 'power', bitten: true, startMs }],
    } as unknown as Results;
    expect(describePowerLoss(results) !== undefined).toBe(isNamed);
  },
);
