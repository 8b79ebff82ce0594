import { expect, test } from 'vitest';
import type { NodeStatus } from '../../base/operation.ts';
import type { ClusterReport } from './cluster-status.ts';
import { duration, nameFlag, formatStatus } from './status-text.ts';

const status = (frames: number): NodeStatus & { memoryBytes: number } => ({
  id: 0,
  incarnation: 1,
  state: 'serving',
  role: 'full',
  epoch: 4,
  members: [],
  leaseLeftUs: null,
  keys: { V: 9_998, I: 2, all: 10_000 },
  counters: { framesSent: frames, framesReceived: frames },
  memoryBytes: 61_000_000,
});

const report = (upMs: number, frames: number): ClusterReport => ({
  name: 'big',
  runtime: 'process',
  protocol: 'hermes',
  system: 'hermes',
  links: 'proxy',
  upMs,
  nodes: [
    {
      name: 'n1',
      address: '127.0.0.1:7101',
      state: 'serving',
      pid: 1,
      starts: 1,
      log: '',
      status: status(frames),
    },
    { name: 'n2', address: '127.0.0.1:7102', state: 'paused', pid: 2, starts: 1, log: '' },
  ],
  founders: ['n1', 'n2'],
  faults: [
    { id: 7, kind: 'pause', shape: 'one', atNs: 0, forNs: 0, nodes: ['n2'], links: [], params: {} },
  ],
});

test('prints one row per node, omits empty columns and lists the active faults', () => {
  expect(formatStatus(report(181_000, 1_602), report(180_000, 1_000))).toBe(
    [
      'cluster big · hermes · process · up 3 m',
      '  node  state    address         epoch  keys    in flight  msgs/s  memory',
      '  n1    serving  127.0.0.1:7101  4      10,000  2          1,204   61 MB',
      '  n2    paused   127.0.0.1:7102  –      –       –          –       –',
      '  faults',
      '    #7 pause one {n2}',
      '    to heal them: hermes cluster heal --name big',
    ].join('\n'),
  );
});

test('shows protocol-specific details for a protocol without views', () => {
  const now = report(181_000, 1_602);
  const nodes = now.nodes.map((node) => ({
    ...node,
    ...(node.status && {
      status: { ...node.status, epoch: 0, facts: { term: 3, commit: 120 } },
    }),
  }));
  const [, titles, first] = formatStatus({ ...now, nodes }).split('\n');
  expect(titles).toContain('address         protocol            keys');
  expect(first).toContain('term 3, commit 120  10,000');
});

test('drops low-priority columns on a narrow terminal, and the epoch if it matches the view', () => {
  const now = { ...report(181_000, 1_602), view: { epoch: 4, members: ['n1', 'n2'], copying: [] } };
  const titles = (width?: number): string | undefined =>
    formatStatus(now, report(180_000, 1_000), width).split('\n')[2];
  expect(titles()).toBe('  node  state    address         keys    in flight  msgs/s  memory');
  expect(titles(60)).toBe('  node  state    address         keys    in flight  msgs/s');
  expect(titles(40)).toBe('  node  state    address         keys');
  expect(titles(10)).toBe('  node');
});

test('shows the view, the voters, and nodes that are copying data, cannot vote or have lost their data', () => {
  const one = report(1_000, 5);
  const [n1] = one.nodes as [ClusterReport['nodes'][number]];
  const copying = { ...status(5), transfer: { keys: 25_000, of: 100_000 } };
  const mute = { ...status(5), vote: 'lost' as const };
  const text = formatStatus({
    ...one,
    faults: [],
    view: { epoch: 7, members: ['n4', 'n1', 'n2'], copying: ['n4'] },
    leader: 'n1',
    founders: ['n1', 'n2', 'n3'],
    nodes: [
      n1,
      { ...n1, name: 'n2', status: mute },
      { ...n1, name: 'n4', state: 'joining', status: copying },
    ],
  }).split('\n');
  expect(text[1]).toBe(
    '  members n1 n2 · joining n4 · epoch 7 · leader n1 · voters n1 n2 n3 (removed: n3)',
  );
  expect(text.slice(-2)).toEqual([
    '  n4 is copying the data  ██████░░░░░░░░░░░░░░░░░░ 25 %  25,000 of 100,000 keys',
    '  n2 lost its log and cannot vote until it has rejoined',
  ]);
  const lost = formatStatus({ ...one, faults: [], nodes: [{ ...n1, state: 'lost' }] });
  expect(lost).toContain(
    'no member has the data any longer; hermes cluster logs --name big says how to recover an older copy; to restart with an empty store: hermes cluster reset --name big',
  );
});

test('omits the message rate without a previous sample', () => {
  expect(formatStatus(report(1_000, 5))).not.toContain('msgs/s');
});

test('formats durations and the --name flag', () => {
  expect([0, 59_400, 61_000, 7_500_000].map(duration)).toEqual(['0 s', '59 s', '1 m', '2 h 5 m']);
  expect([nameFlag('default'), nameFlag('x')]).toEqual(['', ' --name x']);
});
