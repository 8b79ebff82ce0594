import { expect, test } from 'vitest';
import type { History, HistoryEvent, NemesisEvent } from '../../history/event.ts';
import { checkAssertions } from './check-assertions.ts';
import { findAssertionDetail } from './evidence.ts';
import type { Settlement } from './observations.ts';

const S = 1e9;

/** One call on key 0 lasts from second 1 to 2. Each observation is given as its second and its false assertions. */
function build(
  observations: [number, ...string[]][],
  settlement: Partial<Settlement> = {},
  nemesis: NemesisEvent[] = [],
): History {
  const call = { process: 0, f: 'send', key: 0, value: null };
  const events: HistoryEvent[] = [
    { ...call, index: 0, type: 'invoke', id: 7, time: S },
    { ...call, index: 1, type: 'ok', time: 2 * S },
  ];
  const counts = { held: 1, mutants: 10, rejected: 5 };
  const common = { index: 0, process: 'observer', type: 'info' } as const;
  const observed = observations.map(([second, ...violated]) => ({
    ...common,
    f: 'observe',
    key: 0,
    time: second * S,
    value: { name: 'k', state: second, startNs: second * S, operations: 1, violated },
  }));
  const value = {
    waitedMs: 9000,
    outcome: 'settled',
    assertions: { a: counts, e: counts },
    ...settlement,
  };
  return {
    header: { hermes: 1, assertions: { always: ['a'], eventually: ['e'] } },
    events,
    nemesis,
    observer: [...observed, { ...common, f: 'settle', time: 20 * S, value }],
  } as History;
}

function pause(id: number, from: number, to: number, bitten = true, counters = {}): NemesisEvent[] {
  const event = { index: 0, process: 'nemesis', type: 'info' } as const;
  const value = { id, nodes: [`n${id}`], links: [] };
  return [
    { ...event, f: 'start pause', time: from * S, value },
    { ...event, f: 'stop pause', time: to * S, value: { ...value, bitten, counters } },
  ];
}

test.each<[string, Parameters<typeof build>, object]>([
  ['always is violated by any observation', [[[3, 'a'], [9]]], { valid: false }],
  ['eventually may be false at first', [[[3, 'e'], [9]]], { valid: true }],
  ['eventually is violated by the last observation', [[[3], [9, 'e']]], { valid: false }],
  [
    'a changing state accuses nobody',
    [[[9, 'e']], { outcome: 'changing' }],
    { reason: 'not-settled' },
  ],
  ['nor does an interrupted wait', [[[9, 'e']], { outcome: 'hurried' }], { reason: 'not-settled' }],
  [
    'nor does an outdated observation',
    [[[3, 'e']], { unobserved: { keys: [0], error: '' } }],
    { reason: 'not-served' },
  ],
  ['an observation during a call is no evidence', [[[1.5, 'a']]], { reason: 'crashed-check' }],
])('%s', (_, parts, expected) => {
  expect(checkAssertions(build(...parts))).toMatchObject(expected);
});

function findDetail(history: History) {
  const verdict = checkAssertions(history);
  const [anomaly] = verdict.valid === false ? verdict.anomalies : [];
  return anomaly && findAssertionDetail(anomaly);
}

test('cites the effective faults from the first call to the violation, each from its start', () => {
  const faults = [
    pause(1, 0, 0.5),
    pause(2, 1.1, 1.2, true, { injectionMs: 1000 }),
    pause(3, 2.5, 3),
    pause(4, 1.6, 8, false),
    pause(5, 10, 11),
  ];
  expect(findDetail(build([[9, 'a']], {}, faults.flat()))).toMatchObject({
    calls: [{ id: 7, action: 'send', outcome: 'ok' }],
    fault: { value: { id: 2 }, fromNs: 1.1 * S, inFlight: [0] },
    otherFaults: [{ value: { id: 3 }, inFlight: [] }],
  });
});

test('cites no fault that was healed before the last good observation', () => {
  const history = build([[4], [9, 'a']], {}, [...pause(1, 1.5, 3), ...pause(2, 5, 6)]);
  expect(findDetail(history)).toMatchObject({ fault: { value: { id: 2 } } });
  expect(findDetail(history)).not.toHaveProperty('otherFaults');
  // An observation that shows nothing new is not recorded, but the next one has its time.
  Object.assign(history.observer?.[1]?.value ?? {}, { previousNs: 7 * S });
  expect(findDetail(history)).toMatchObject({ since: { timeNs: 7 * S, event: 'observation' } });
  expect(findDetail(history)).not.toHaveProperty('fault');
});
