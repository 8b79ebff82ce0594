import { expect, test } from 'vitest';
import type { NodeName } from '../../../base/operation.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import { ON_SCHEDULE } from '../../../nemesis/timing.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import { sleep } from '../../clients/send.ts';
import { planOf, runPlan } from '../fixtures/map-plan.case.ts';

const SECOND = 1e9;
const KILL: Fault = {
  ...ON_SCHEDULE,
  id: 1,
  kind: 'kill',
  shape: 'one',
  atNs: 0,
  forNs: SECOND,
  nodes: ['n2'],
  links: [],
  params: {},
};

/** After its restart, n2 refuses all requests until the given time. */
class SlowSystem extends MapSystem {
  readonly #readyNs: number;

  constructor(readyNs: number) {
    super({ seed: 1, nodes: 3 });
    this.#readyNs = readyNs;
    this.at(1.1 * SECOND, () => this.mood('n2', 'refusing'));
    this.at(readyNs, () => this.mood('n2', 'serving'));
  }

  async awaitReady(nodes: readonly NodeName[], ms: number): Promise<NodeName[]> {
    await sleep(this, Math.min(this.#readyNs - this.nowNs(), ms * 1e6));
    return this.nowNs() < this.#readyNs ? [...nodes] : [];
  }
}

async function run(system: SlowSystem, limit: { startupMs?: number } = { startupMs: 20_000 }) {
  const { record } = await runPlan(
    planOf({ faults: [KILL], final: { ...planOf().final, ...limit } }),
    system,
  );
  return { ...record, unserved: [...new Set(record.notServed.map(({ node }) => node))] };
}

test('the final reads wait for a node that starts for longer than their timeout', async () => {
  expect(await run(new SlowSystem(15 * SECOND))).toMatchObject({ unserved: [], notes: [] });
  expect(await run(new SlowSystem(15 * SECOND), {})).toMatchObject({ unserved: ['n2'] });
});

test('the wait ends at its limit, which the notes state', async () => {
  const { unserved, notes } = await run(new SlowSystem(100 * SECOND));
  expect(unserved).toEqual(['n2']);
  expect(notes).toEqual([expect.stringMatching(/^n2 did not become ready within 20/)]);
});

test('the wait ends when the node crashes', async () => {
  const system = new SlowSystem(100 * SECOND);
  system.at(3 * SECOND, () =>
    system.emit({ type: 'exit', node: 'n2', code: 2, signal: null, log: [] }),
  );
  const { crashes, durationNs } = await run(system);
  expect(crashes).toHaveLength(1);
  expect(durationNs).toBeLessThan(10 * SECOND);
});
