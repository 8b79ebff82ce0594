import { expect, test } from 'vitest';
import { migratePlan, type StoredPlan } from './migrate.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { summarizeFault } from '../../../nemesis/fault-summary.ts';
import { type FlatFault, migrateFault } from './migrate-fault.ts';

const KILL = {
  id: 1,
  kind: 'kill',
  shape: 'one',
  nodes: ['n1'],
  links: [],
  params: {},
  atNs: 1,
  forNs: 9,
} as const;
const AFTER = { type: 'after', sequence: 2 } as const;
const EPISODE = { number: 1, action: 'kill' };
const PART = { type: 'episode', ...EPISODE } as const;
const MESSAGE = { type: 'VOTE', target: 'sender' } as const;

test.each<[Partial<FlatFault>, Partial<Fault>]>([
  [{ deadlineNs: 7 }, { deadlineNs: 7 }],
  [
    { after: 'write', afterOnNode: true },
    { waits: [{ type: 'operation', name: 'write', onNode: true, timeoutNs: 9 }] },
  ],
  [
    { sequence: 2, preemptsAfterNs: 3, onMessage: MESSAGE, after: 'cas', waitNs: 4 },
    {
      due: { type: 'preempting', sequence: 2, afterNs: 3 },
      waits: [{ type: 'message', message: MESSAGE, orOperation: 'cas', timeoutNs: 4 }],
    },
  ],
  [
    {
      sequence: 2,
      recoveryNs: 5,
      whileLagging: true,
      settleNs: 6,
      episode: { ...EPISODE, leaders: ['n2'] },
      maintenance: 'compact',
    },
    {
      due: { ...AFTER, recoveryNs: 5 },
      waits: [
        { type: 'lagging' },
        { type: 'recovered', timeoutNs: 6 },
        { type: 'leader', candidates: ['n2'], timeoutNs: 5 },
        { type: 'busy', timeoutNs: 0 },
      ],
      during: [{ type: 'maintenance', name: 'compact' }],
      part: PART,
    },
  ],
  [
    { atStep: { inRecovery: true }, whileLagging: true, bulk: { bytes: 8, valueBytes: 2 } },
    {
      waits: [{ type: 'disk-operation', at: { inRecovery: true }, orSkip: true }],
      during: [{ type: 'large-values', bytes: 8, valueBytes: 2 }],
    },
  ],
  [
    { sequence: 2, accompanies: true, episode: EPISODE, settleNs: 6, after: 'write' },
    { due: { type: 'with', sequence: 2 }, part: PART },
  ],
  [
    { handover: { updates: 1, minNs: 2, holdNs: 3, settleNs: 0, floods: true } },
    {
      waits: [{ type: 'settled', timeoutNs: 0, fallbackNs: 3 }],
      end: { type: 'takeover', updates: 1, minNs: 2, holdNs: 3 },
      part: { type: 'handover', floods: true },
    },
  ],
  [
    { afterWrites: { count: 2 } },
    { waits: [{ type: 'disk-writes', count: 2 }], end: { type: 'crash' } },
  ],
  [{ afterTakeover: true }, { waits: [{ type: 'takeover' }] }],
  [
    { failoverLimitNs: 5, settleNs: 6 },
    {
      waits: [{ type: 'settled', timeoutNs: 6, fallbackNs: 0 }],
      end: { type: 'failover', limitNs: 5 },
    },
  ],
  [
    { adaptive: { unnoticedNs: 1, offsetNs: 2 } },
    { end: { type: 'reaction', unnoticedNs: 1, offsetNs: 2 } },
  ],
  [
    { encloses: true, awaitsRestart: false },
    { end: { type: 'enclosed' }, healing: { awaitsRestart: false } },
  ],
  [
    { untilLast: true, repetition: 3 },
    { end: { type: 'last' }, part: { type: 'repetition', number: 3 } },
  ],
  [{ params: { defaults: 1 } }, { restartsWith: 'defaults' }],
  [{ params: { outage: 1 } }, { end: { type: 'outage' } }],
  [
    { params: { watchMs: 5, leaderLast: 1 } },
    { params: { watchMs: 5 }, waits: [{ type: 'follower' }] },
  ],
])(
  'a stored fault with %j is migrated once, and keeps its parameters in a history',
  (flat, expected) => {
    const stored = { ...KILL, ...flat };
    const migrated = migrateFault(stored);
    expect(migrated).toEqual({ ...KILL, ...ON_SCHEDULE, ...expected });
    expect(migrateFault(migrated)).toBe(migrated);
    expect(summarizeFault(migrated).params).toEqual(stored.params);
  },
);

test('the faults and the final partitions of a plan are migrated', () => {
  const { faults, final } = migratePlan({
    faults: [KILL],
    final: { tour: [KILL] },
  } as unknown as StoredPlan);
  expect([faults, final.tour]).toEqual([
    [{ ...KILL, ...ON_SCHEDULE }],
    [{ ...KILL, ...ON_SCHEDULE }],
  ]);
});
