/** A timer cycle must exceed the event limit, whereas heavy client traffic and long runs must not. */
import { expect, test } from 'vitest';
import { scaledTiming } from '../protocols/protocol.ts';
import { solo } from '../protocols/solo/solo.ts';
import type { ScheduledEvent } from './driver.ts';
import { LivelockDetector } from './livelock.ts';
import { World } from './world.ts';

/** Feeds the same timer to a detector 2,100,000 times, and returns its first report. */
function detect(between: (world: World, detector: LivelockDetector) => void): string | undefined {
  const config = { nodes: 1, timing: scaledTiming(solo), options: {}, bugs: [], seed: 1, keys: [] };
  const world = new World(solo, config);
  world.hosts[0]?.setTimer('retry', 0);
  const timer = world.hosts[0]?.timers.get('retry') as ScheduledEvent;
  const detector = new LivelockDetector(world, 1);
  for (let i = 0; i < 2_100_000; i++) {
    between(world, detector);
    const report = detector.observe(timer);
    if (report !== undefined) return report;
  }
  return undefined;
}

test('a timer that fires while virtual time does not advance is reported', () => {
  expect(detect(() => {})).toContain('10,000 timer "retry" on n1');
});

test('events that client requests or elapsed time account for are not reported', () => {
  expect(detect((_, detector) => detector.addRequest())).toBeUndefined();
  expect(detect((world) => (world.atUs += 1000))).toBeUndefined();
});
