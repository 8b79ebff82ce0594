import { expect, test } from 'vitest';
import type { Fault } from '../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../nemesis/timing.ts';
import { describeDisturbance, Disturbances, EXIT_GRACE_MS } from './disturbances.ts';

const APPLICATION = ['api', 'billing', 'worker'];
const KILL = {
  ...ON_SCHEDULE,
  kind: 'kill',
  shape: 'one',
  nodes: ['db'],
  links: [],
  params: {},
} as const;

test.each<[Partial<Fault>, string[]]>([
  [{ nodes: ['db'] }, APPLICATION],
  [{ nodes: ['billing'] }, ['api']],
  [{ nodes: ['worker'] }, []],
  [{ kind: 'partition', nodes: ['worker'], links: [['worker', 'db']] }, ['worker']],
  [{ kind: 'disconnect', nodes: ['api'] }, ['api']],
  [{ kind: 'disconnect', shape: 'clients', nodes: ['api'] }, []],
])('%j explains the exits of %j', (fault, expected) => {
  const disturbances = new Disturbances(APPLICATION, () => 0);
  disturbances.addConnection('api', 'billing');
  disturbances.begin(describeDisturbance({ ...KILL, ...fault }));
  expect([...APPLICATION, 'db'].filter((each) => disturbances.explain(each))).toEqual(expected);
});

test('a fault delays a restart until it ends, and explains an exit for a little longer', () => {
  let nowMs = 0;
  const disturbances = new Disturbances(APPLICATION, () => nowMs);
  const inspect = () => [disturbances.isBlocked('api'), disturbances.explain('api')?.text];
  const end = disturbances.begin(describeDisturbance(KILL));
  nowMs += 60_000;
  expect(inspect()).toEqual([true, 'the kill of db']);
  end();
  expect(inspect()).toEqual([false, 'the kill of db']);
  nowMs += EXIT_GRACE_MS;
  expect(inspect()).toEqual([false, undefined]);
});

test('a closed connection explains an exit before a later delay does', () => {
  const disturbances = new Disturbances(APPLICATION, () => 0);
  disturbances.begin(describeDisturbance(KILL));
  disturbances.begin(describeDisturbance({ ...KILL, kind: 'pause' }));
  expect(disturbances.explain('api')?.text).toBe('the kill of db');
});

test('its own pause explains the exit only of a service that exits by design', () => {
  const disturbances = new Disturbances(APPLICATION, () => 0, ['worker']);
  disturbances.begin(describeDisturbance({ ...KILL, kind: 'pause', nodes: ['api', 'worker'] }));
  expect(APPLICATION.filter((each) => disturbances.explain(each))).toEqual(['worker']);
});
