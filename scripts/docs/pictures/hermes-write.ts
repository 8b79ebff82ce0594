/** Draws one write of the Hermes protocol from the trace of a simulated run. */
import { drawSvg } from '../../../src/base/diagram/draw-svg.ts';
import type { TraceEvent } from '../../../src/base/trace-event.ts';
import { makePlan } from '../../../src/runner/plan/make-plan.ts';
import type { PlanRequest } from '../../../src/runner/plan/plan-request.ts';
import { prepareTest } from '../../../src/extensions/extensions.ts';
import { simulatePlan } from '../../../src/kv/simulate/simulate-plan.ts';

/** With this seed, n1 coordinates the write, and another node serves the read. */
const SEED = 5;

const REQUEST: PlanRequest = {
  runtime: 'sim',
  nodes: 3,
  workload: 'register',
  mix: 'write=1',
  ops: 1,
  keys: 1,
  nemesis: ['none'],
  // Virtual IDs would only lengthen the timestamps, and the picture shows the protocol of the paper.
  options: ['o2=false', 'durable=false'],
};

export async function drawHermesWrite(): Promise<string> {
  const { context } = await prepareTest(REQUEST);
  const events: TraceEvent[] = [];
  await simulatePlan(makePlan(REQUEST, SEED, context), { trace: (event) => events.push(event) });
  // The run ends with a read on every node, of which the first suffices to show that reads are local.
  const [, read] = events.filter(({ type }) => type === 'reply');
  const shown = events.filter((event) => 'key' in event || event.type === 'reply');
  return drawSvg(shown, { title: 'One write, followed by a read', to: read?.at ?? Infinity });
}
