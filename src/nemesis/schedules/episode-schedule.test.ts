import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { type Fault, restoresDefaults, scheduleEndNs } from '../fault.ts';
import { ACTION_NAMES, buildEpisodes, type EpisodeOptions, RESTART } from './episode-schedule.ts';

function* drawEpisodes(more: Partial<EpisodeOptions> = {}, traits = {}, toNs?: number) {
  for (let i = 0; i < cases(200, 40); i++) {
    const source = random(TEST_SEED + i);
    const replicas = Array.from({ length: source.between(3, 7) }, (_, k) => `n${k + 1}`);
    const failoverNs = source.between(300, 5000) * 1e6;
    const cluster = { replicas, bystanders: [], failoverNs, settleNs: 30e9, data: 'disk' as const };
    const options = {
      obstacles: { [RESTART]: 'no' },
      knowsLeader: true,
      isFragile: false,
      ...more,
    };
    const faults = buildEpisodes(source, { fromNs: 1e9, toNs }, { ...cluster, ...traits }, options);
    const actions = faults.filter((fault) => !fault.accompanies && !restoresDefaults(fault));
    yield { faults, actions, replicas };
  }
}

const listNames = (faults: readonly Fault[]) => faults.map(({ episode }) => episode!.action);
const listSizes = (actions: readonly Fault[]) =>
  Array.from(
    Map.groupBy(actions, ({ episode }) => episode!.number).values(),
    (each) => each.length,
  );

test.each([false, true])('every action occurs, mostly on the leader (fragile: %s)', (isFragile) => {
  for (const { actions } of drawEpisodes({ isFragile })) {
    expect(new Set(listNames(actions))).toEqual(new Set(ACTION_NAMES));
    const onLeader = actions.filter(({ episode }) => episode!.leaders);
    expect(onLeader.length).toBeGreaterThan(actions.length / 2);
    expect(onLeader.length).toBeLessThan(actions.length);
    expect(listNames(onLeader)).toContain('removal');
  }
});

test('an episode has one to three faults, and no two seeds have the same episodes', () => {
  const schedules = [...drawEpisodes()];
  expect(new Set(schedules.flatMap(({ actions }) => listSizes(actions)))).toEqual(
    new Set([1, 2, 3]),
  );
  const orders = schedules.map(({ actions }) => `${listNames(actions)} ${listSizes(actions)}`);
  expect(new Set(orders).size).toBe(schedules.length);
});

test('an action with an obstacle is never drawn', () => {
  const obstacles = { kill: 'no', removal: 'no', [RESTART]: 'no' };
  for (const { faults } of drawEpisodes({ obstacles }))
    expect(new Set(faults.map(({ kind }) => kind))).toEqual(new Set(['partition', 'pause']));
});

test('a fragile system gets one fault at a time, after it has settled', () => {
  for (const { actions, replicas } of drawEpisodes({ isFragile: true }, { data: 'memory' })) {
    expect(new Set(listSizes(actions))).toEqual(new Set([1]));
    for (const { settleNs, awaitsRestart } of actions)
      expect([settleNs, awaitsRestart]).toEqual([30e9, undefined]);
    const kill = actions.find(({ kind }) => kind === 'kill');
    expect(kill?.params).toEqual({ survivors: replicas.length - 1 });
  }
});

test('a fixed leader is never removed', () => {
  for (const { actions } of drawEpisodes({ isFragile: true }, { fixedLeader: true })) {
    const removal = actions.find(({ kind }) => kind === 'member')!;
    expect(removal.nodes).not.toContain('n1');
    expect(removal.episode!.leaders).toBeUndefined();
  }
});

test('without a leader, the nodes take turns', () => {
  for (const { actions, replicas } of drawEpisodes({ knowsLeader: false })) {
    expect(actions.filter(({ episode }) => episode!.leaders)).toEqual([]);
    const first = actions.slice(0, replicas.length).flatMap(({ nodes }) => nodes);
    expect(first.toSorted()).toEqual(replicas);
  }
});

test('all nodes restart with the defaults once, between two episodes', () => {
  for (const { faults, replicas } of drawEpisodes({ obstacles: {} })) {
    expect(faults.filter(restoresDefaults)).toMatchObject([{ kind: 'kill', nodes: replicas }]);
    const index = faults.findIndex(restoresDefaults);
    expect(index).toBeGreaterThan(0);
    expect(faults[index + 1]!.episode!.number).toBe(faults[index]!.episode!.number + 1);
  }
});

test('the episodes fill a period, even if no fault has to wait', () => {
  for (const { faults } of drawEpisodes({}, {}, 300e9)) {
    const { atNs, forNs, deadlineNs } = faults.at(-1)!;
    expect(atNs + forNs).toBeGreaterThanOrEqual(deadlineNs!);
    expect(scheduleEndNs(faults)).toBeLessThan(300e9);
  }
});
