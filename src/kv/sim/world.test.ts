import { scaledTiming } from '../protocols/protocol.ts';
import { expect, test } from 'vitest';
import { applyStep } from './replay.ts';
import { NO_DEADLINE } from './step.ts';
import { TINY } from './tiny.case.ts';
import type { Envelope } from './watcher.ts';
import { World } from './world.ts';
import type { WorldConfig } from './world-config.ts';

const CONFIG: WorldConfig = {
  nodes: 2,
  timing: scaledTiming(TINY),
  options: {},
  bugs: [],
  seed: 1,
  keys: ['register', 'counter'],
};

function world(config: Partial<WorldConfig> = {}): World {
  return new World(TINY, { ...CONFIG, ...config }, { record: true });
}

function only(w: World): Envelope {
  expect(w.inFlight.size).toBe(1);
  return [...w.inFlight.values()][0] as Envelope;
}

const write = (value: number) => ({ f: 'write', key: 0, value }) as const;

test('sends an effect with a log position only once that position is durable', () => {
  const w = world();
  expect(w.request(0, 0, write(1), NO_DEADLINE)).toBe(true);
  expect(w.ledger.open.size).toBe(1);
  expect(w.request(0, 1, write(2), NO_DEADLINE)).toBe(true);
  expect(w.durable(0)).toBe(true);
  expect([...w.ledger.open.keys()]).toEqual([2]);
  expect(w.durable(0)).toBe(true);
  expect(w.ledger.open.size).toBe(0);
  expect(w.durable(0)).toBe(false);
});

test('a crash loses unsynced records, closes connections and delivers nothing to the next incarnation', () => {
  const w = world();
  w.request(0, 0, write(1), NO_DEADLINE);
  w.durable(0);
  w.request(0, 0, write(2), NO_DEADLINE);
  w.request(1, 1, write(3), NO_DEADLINE);
  const send = only(w);
  expect(w.crash(0)).toBe(true);
  expect(w.ledger.events.at(-1)).toMatchObject({ type: 'info', error: 'connection lost' });
  expect(w.deliver(send, false)).toBe(false);
  expect(w.request(0, 0, write(4), NO_DEADLINE)).toBe(false);
  expect(w.restart(0)).toBe(true);
  expect(w.deliver(send, false)).toBe(false);
  expect(Buffer.from(TINY.peek(w.hosts[0]?.state as never, 'k0').value ?? []).toString()).toBe('1');
});

test('a duplicated message can be delivered again, but a dropped one cannot', () => {
  const w = world();
  w.request(1, 0, { f: 'add', key: 1, value: 1 }, NO_DEADLINE);
  const send = only(w);
  expect(w.deliver(send, true)).toBe(true);
  expect(w.deliver(send, false)).toBe(true);
  expect(w.deliver(send, false)).toBe(false);
  expect(w.drop(send)).toBe(false);
  expect(w.steps.map((s) => s.do)).toEqual(['request', 'deliver', 'deliver']);
});

test('timers follow the clock of their node', () => {
  const w = world({
    clocks: [
      { offsetUs: 7, ppm: 0 },
      { offsetUs: 0, ppm: 1_000_000 },
    ],
  });
  w.request(1, 0, write(1), NO_DEADLINE);
  const [armed] = w.hosts[1]?.timers.values() ?? [];
  expect(armed?.dueUs).toBe((scaledTiming(TINY)['retransmitUs'] as number) / 2);
  w.atUs = 100;
  expect([w.nowUs(0), w.nowUs(1)]).toEqual([107, 200]);
});

test('a step that does not apply changes nothing', () => {
  const w = world();
  expect(applyStep(w, { id: 9, atUs: 5, do: 'timer', node: 1, timer: 'again 1' })).toBe(false);
  expect(applyStep(w, { id: 9, atUs: 5, do: 'gone', request: 1 })).toBe(false);
  expect(
    applyStep(w, { id: 9, atUs: 5, do: 'deliver', keep: false, cause: 1, to: 0, nth: 0 }),
  ).toBe(false);
  expect(applyStep(w, { id: 9, atUs: 5, do: 'admin', node: 0, words: ['x'] })).toBe(false);
  expect(applyStep(w, { id: 9, atUs: 5, do: 'restart', node: 0 })).toBe(false);
  expect(w.stepId).toBe(0);
  expect(w.steps).toEqual([]);
});

test('timers follow a changed clock, and past times stay in the past', () => {
  const w = new World(TINY, { ...CONFIG, nodes: 3, clocks: [{ offsetUs: 500, ppm: 0 }] });
  expect([w.nowUs(0), w.nowUs(1)]).toEqual([500, 0]);
  w.hosts[0]?.setTimer('late', 1000);
  expect(w.hosts[0]?.timers.get('late')).toMatchObject({ dueUs: 1000, localUs: 1500 });
  w.clock(0, 'bump', 400);
  expect(w.hosts[0]?.timers.get('late')).toMatchObject({ dueUs: 600, localUs: 1500 });
  w.clock(0, 'rate', 1_000_000);
  expect(w.hosts[0]?.timers.get('late')).toMatchObject({ dueUs: 300 });
  w.clock(0, 'bump', -200);
  expect(w.nowUs(0), 'never set back').toBe(900);
  expect(w.clockErrorUs(0)).toBe(400);
});

test('a new node boots knowing all others, and incarnations follow the wall clock', () => {
  const w = new World(TINY, { ...CONFIG, nodes: 2, wallMs: 5000 });
  expect(w.add()).toBe(true);
  expect(w.hosts.map(({ incarnation, members }) => [incarnation, members])).toEqual([
    [1, [0, 1]],
    [1, [0, 1]],
    [5000, [0, 1, 2]],
  ]);
  w.atUs = 2_000_000;
  w.clock(1, 'skew', 1000);
  w.crash(1);
  w.restart(1);
  expect(w.hosts[1]?.incarnation).toBe(8000);
});

test('an exception while a node replays its log is a crash', () => {
  const init: typeof TINY.machine.init = (config, boot, ...rest) => {
    if (boot.incarnation > 1) throw new RangeError('a gap in the log');
    return TINY.machine.init(config, boot, ...rest);
  };
  const w = new World({ ...TINY, machine: { ...TINY.machine, init } }, CONFIG, { record: true });
  w.crash(0);
  expect(w.restart(0)).toBe(true);
  expect(w.failure).toMatchObject({ kind: 'crash', message: 'a gap in the log' });
});
