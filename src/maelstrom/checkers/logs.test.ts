import { expect, test } from 'vitest';
import { type Op, sequential } from '../history.case.ts';
import { checkLogs } from './logs.ts';

const send = (process: number, message: number, offset: number): Op => [
  process,
  'send',
  [['send', 'k', message]],
  { ok: [['send', 'k', [offset, message]]] },
];
const poll = (process: number, ...entries: (readonly [number, number])[]): Op => [
  process,
  'poll',
  [['poll']],
  { ok: [['poll', { k: entries }]] },
];
const kinds = (...ops: Op[]): unknown =>
  checkLogs(sequential(ops))
    .problems.map(({ kind }) => kind)
    .filter((kind, i, all) => all.indexOf(kind) === i);

test('accepts a log that is read in order, even with gaps between offsets', () => {
  expect(kinds(send(0, 1, 0), send(1, 2, 5), poll(2, [0, 1], [5, 2]))).toEqual([]);
  expect(kinds(send(0, 1, 0), poll(2, [0, 1]), send(1, 2, 5), poll(2, [5, 2]))).toEqual([]);
});

test.each<[string, Op[]]>([
  ['lost-write', [send(0, 1, 0), send(1, 2, 1), poll(2, [1, 2])]],
  ['inconsistent-offsets', [send(0, 1, 0), send(1, 2, 0), poll(2, [0, 1]), poll(3, [0, 2])]],
  ['duplicate', [send(0, 1, 0), poll(2, [0, 1], [1, 1])]],
  ['G1a', [[0, 'send', [['send', 'k', 1]], 'fail'], poll(2, [0, 1])]],
  [
    'poll-skip',
    [
      send(0, 1, 0),
      send(0, 2, 1),
      send(0, 3, 2),
      poll(1, [0, 1], [1, 2], [2, 3]),
      poll(2, [0, 1]),
      poll(2, [2, 3]),
    ],
  ],
  ['nonmonotonic-poll', [send(0, 1, 0), send(0, 2, 1), poll(1, [0, 1], [1, 2]), poll(1, [0, 1])]],
  ['nonmonotonic-send', [send(0, 1, 1), send(0, 2, 0), poll(1, [0, 2], [1, 1])]],
  [
    'int-poll-skip',
    [
      send(0, 1, 0),
      send(0, 2, 1),
      send(0, 3, 2),
      poll(1, [0, 1], [1, 2], [2, 3]),
      poll(2, [0, 1], [2, 3]),
    ],
  ],
  [
    'int-nonmonotonic-poll',
    [send(0, 1, 0), send(0, 2, 1), poll(1, [0, 1], [1, 2]), poll(2, [1, 2], [0, 1])],
  ],
])('%s', (kind, ops) => {
  expect(kinds(...ops)).toContain(kind);
  expect(checkLogs(sequential(ops)).results['valid?']).toBe(false);
});

test('reports an unseen message only if a final poll reached the end of its log', () => {
  const assign: Op = [1, 'assign', ['k'], { ok: ['k'] }];
  const history = sequential([send(0, 1, 0), assign, poll(1)]);
  expect(checkLogs(history).results['valid?']).toBe('unknown');
  const rewound = history.map((event) => ({ ...event, seekToBeginning: true as const }));
  expect(checkLogs(rewound).problems).toMatchObject([{ kind: 'unseen' }]);
});

test('allows a poll to skip offsets after an assignment', () => {
  const [a, b] = [
    [0, 1],
    [1, 2],
  ] as const;
  const assign: Op = [1, 'assign', [], { ok: [] }];
  const all = [send(0, 1, 0), send(0, 2, 1), poll(2, a, b), poll(1, a, b)];
  expect(kinds(...all, poll(1, a))).toEqual(['nonmonotonic-poll']);
  expect(kinds(...all, assign, poll(1, a))).toEqual([]);
});
