import { expect, test } from 'vitest';
import { Simulation } from '../simulation.case.ts';
import { CallTracker } from './call-tracker.ts';
import { type Call, createCall } from './call.ts';

async function listCommitPoints(...statements: string[]): Promise<string[]> {
  const simulation = new Simulation();
  const tracker = new CallTracker(1, simulation.tracer);
  const call: Call = createCall({ action: 'a', input: null }, 1000, 'A', 0);
  tracker.calls.push(call);
  simulation.tracer.attach((message) => tracker.claim(message));
  const texts = statements.flatMap((statement) => ['BEGIN', statement, 'COMMIT']);
  await simulation.run(simulation.sendAll('api', ...texts));
  return call.steps.flatMap(({ step, point }) => (step.request.kind === 'commit' ? point : []));
}

test('read-only transactions do not change the points of the other commits', async () => {
  const points = await listCommitPoints('GET x', 'SET a', 'GET x', 'SET b');
  expect(new Set(points).size).toBe(4);
  expect([points[1], points[3]]).toEqual(await listCommitPoints('SET a', 'SET b'));
});
