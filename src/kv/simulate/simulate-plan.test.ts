/** Plans in virtual time must be deterministic wherever they run, and must expose injected bugs. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { TraceEvent } from '../../base/trace-event.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { PROTOCOL_NAMES, loadProtocol } from '../protocols/protocols.ts';
import { replay } from '../sim/replay.ts';
import { cases } from '../../base/cases.case.ts';
import { drawRequest } from '../../search/hunt/draw-request.ts';
import { surveySystem } from '../../search/hunt/search-space.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { migratePlan, type StoredPlan } from '../../runner/run/results/migrate.ts';
import { type SimulateOptions, simulatePlan } from './simulate-plan.ts';
import { runSimulatedBatch } from './simulated-batch.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import { isHandover } from '../../nemesis/timing-access.ts';

const store = testDirectory();
const REQUEST: PlanRequest = {
  runtime: 'sim',
  nodes: 3,
  ops: 300,
  nemesis: ['swarm'],
  timeLimitS: 5,
};

async function run(seed: number, request: PlanRequest = REQUEST, options: SimulateOptions = {}) {
  const { context } = await prepareTest(request);
  return simulatePlan(makePlan(request, seed, context), options);
}

describe('determinism', () => {
  test('equal plans produce identical traces, and another seed produces a different one', async () => {
    const traced = async (seed: number) => {
      const lines: string[] = [];
      const trace = (event: TraceEvent): void => void lines.push(JSON.stringify(event));
      const { traceHash, history } = await run(seed, REQUEST, { trace });
      return { traceHash, history, text: lines.join('\n') };
    };
    const first = await traced(3);
    const replayed = await traced(3);
    const other = await traced(4);
    expect(first.text.length).toBeGreaterThan(10_000);
    expect(replayed.text === first.text, 'the same bytes').toBe(true);
    expect(replayed).toEqual(first);
    expect(other.traceHash).not.toBe(first.traceHash);
  });

  test('tracing, invariants and step recording do not affect the run', async () => {
    const plain = await run(5, REQUEST, { invariants: 0, check: false });
    const observed = await run(5, REQUEST, { invariants: 1, record: true, trace: () => {} });
    expect(observed.traceHash).toBe(plain.traceHash);
    expect(observed.history.events).toEqual(plain.history.events);
    expect(plain.steps).toEqual([]);
    expect(observed.steps.length).toBeGreaterThan(1000);
  });

  test(
    'worker threads and other Node.js flags produce the same run',
    { timeout: 120_000 },
    async () => {
      const never = new AbortController().signal;
      const { seeds } = await runSimulatedBatch([5, 6, 7], {
        request: REQUEST,
        allowMissingFaults: true,
        interrupt: never,
        abort: never,
      });
      expect(seeds.map(({ seed }) => seed)).toEqual([5, 6, 7]);
      for (const { seed, traceHash } of seeds) expect((await run(seed)).traceHash).toBe(traceHash);
      const dev = fileURLToPath(new URL('../../../bin/dev.js', import.meta.url));
      const flags =
        '--runtime sim --nodes 3 --ops 300 --nemesis swarm --time-limit 5 --seed 5 --json';
      const stdout = execFileSync(
        process.execPath,
        [
          '--no-opt',
          '--random-seed=99',
          '--stack-size=900',
          dev,
          'fuzz',
          ...flags.split(' '),
          '--store',
          store,
          '--unknown-ok',
        ],
        { stdio: 'pipe' },
      );
      expect(JSON.parse(String(stdout))).toMatchObject({ seed: 5, traceHash: seeds[0]?.traceHash });
    },
  );
});

test('replaying the recorded steps reproduces the world', async () => {
  const { world, steps, figures } = await run(8, REQUEST, { record: true });
  const protocol = loadProtocol('hermes');
  const replayed = protocol && replay(protocol, world, steps, { checkEvery: 0 });
  expect(replayed?.applied.length).toBe(steps.length);
  expect(replayed?.world.stepId).toBe(figures.steps);
});

describe('livelock detection', () => {
  test('reports a storm of duplicated messages as unknown, with the messages as evidence', async () => {
    // The injected bug makes a follower discard acknowledged entries, so it rejects every retransmission.
    const { verdict, figures } = await run(
      1006,
      {
        runtime: 'sim',
        protocol: 'raft',
        bugs: ['R10'],
        mix: 'read=480,write=320,cas=20,getset=40,add=320',
        keys: 3,
        opsPerKey: 50,
        concurrency: '32',
        nodes: 4,
        ops: 100,
        nemesis: ['messages:[repeat,delay]'],
        nemesisIntervalS: 0.1,
      },
      { invariants: 0 },
    );
    expect(verdict).toMatchObject({
      valid: 'unknown',
      reason: 'livelock',
      why: expect.stringMatching(
        /\d APPEND(?:ED)? from (n\d) to (n\d) .* APPEND(?:ED)? from \2 to \1/,
      ),
    });
    expect(figures.steps).toBeLessThan(3_000_000);
  }, 120_000);

  test.each(['chunkKeys=0', 'virtualIds=0'])(
    '%s causes neither a livelock nor a crash',
    async (option) => {
      const nemesis = ['kill:one', 'messages:repeat'];
      const { verdict, runRecord } = await run(1, { ...REQUEST, options: [option], nemesis });
      expect(runRecord.faults.some(({ fault, bitten }) => fault.kind === 'kill' && bitten)).toBe(
        true,
      );
      expect(verdict).toMatchObject({ valid: true });
    },
  );
});

test('an abort stops the simulation without waiting for virtual time', async () => {
  const reason = new Error('aborted');
  await expect(run(1, REQUEST, { signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
  const controller = new AbortController();
  const trace = ({ type }: TraceEvent): void => {
    if (type === 'reply') controller.abort(reason);
  };
  await expect(run(1, REQUEST, { signal: controller.signal, trace })).rejects.toBe(reason);
});

test('a run without faults completes every operation', async () => {
  const { verdict, runRecord, history } = await run(1, { ...REQUEST, nemesis: ['none'] });
  expect(verdict).toMatchObject({ valid: true });
  expect(runRecord).toMatchObject({ notRecovered: [], notServed: [], crashes: [] });
  expect(runRecord.tally.outcomes).toMatchObject({ fail: 0, info: 0 });
  expect(history.final?.length).toBeGreaterThan(0);
});

test.each([
  { bug: 'read-while-invalid', type: 'invariant', by: {} },
  { bug: 'read-while-invalid', type: 'nonlinearizable', by: { invariants: 0 } },
  { bug: 'waits-for-the-removed', type: 'stuck', by: { invariants: 0 } },
])('detects $bug as $type', { timeout: 60_000 }, async ({ bug, type, by }) => {
  const found: string[] = [];
  for (let seed = 1; seed <= 40 && !found.includes(type); seed++) {
    const request = { ...REQUEST, bugs: [bug], nemesis: ['member', 'messages'] };
    const { verdict } = await run(seed, request, by);
    if (verdict.valid === false) found.push(...verdict.anomalies.map((anomaly) => anomaly.type));
  }
  expect(found).toContain(type);
});

test('a cluster whose timeouts are shorter than its latencies is not reported as stuck', async () => {
  const request = { ...REQUEST, protocol: 'raft', nodes: 5, ops: 20, nemesis: ['none'] };
  const { verdict } = await run(1, { ...request, timeScale: 0.02 });
  expect(verdict.valid).toBe('unknown');
});

describe('the runs of a hunt raise no false alarm', () => {
  test.each(PROTOCOL_NAMES.filter((name) => name !== 'solo'))('on %s', async (protocol) => {
    const { space } = await surveySystem(await prepareTest({ runtime: 'sim', protocol }));
    for (let seed = 1; seed <= cases(6); seed++) {
      const { verdict } = await run(seed, drawRequest(seed, space));
      expect(verdict.valid, `seed ${seed}`).not.toBe(false);
    }
  });

  test('when a replica that may serve stale reads lags at the end', async () => {
    const { verdict } = await run(1_155_916_656, {
      protocol: 'craq',
      mode: 'local',
      runtime: 'sim',
      nodes: 4,
      nemesis: ['none'],
      workload: 'set',
      mix: 'append=70',
      keys: 4,
      opsPerKey: 10,
      concurrency: '2n',
      ops: 500,
      timeLimitS: 5,
    });
    expect(verdict.valid).toBe(true);
  });
});

describe('--max-outage in a run with handovers', () => {
  const request = { runtime: 'sim', nodes: 3, ops: 1000 };

  test('passes a protocol that replaces its leader', async () => {
    const { verdict, runRecord } = await run(1, { ...request, protocol: 'raft', maxOutageS: 5 });
    expect(runRecord.faults.some(({ fault }) => isHandover(fault))).toBe(true);
    expect(verdict.valid).toBe(true);
  });

  test('fails a system that never replaces its leader, even if the limit outlasts the usual faults', async () => {
    const { verdict } = await run(1, { ...request, protocol: 'solo', maxOutageS: 20 });
    expect(verdict).toMatchObject({
      valid: false,
      anomalies: [{ type: 'outage', why: expect.stringContaining('No time is excluded') }],
    });
  });
});

/** Each plan leads into a rare state, from which the cluster must recover. */
describe('stored plans', () => {
  const lines = readFileSync(new URL('stored-plans.jsonl', import.meta.url), 'utf8')
    .trim()
    .split('\n');
  const plans = lines.map((line) => JSON.parse(line) as { name: string; plan: StoredPlan });
  const simulate = (name: string) =>
    simulatePlan(migratePlan(plans.find((each) => each.name === name)?.plan as StoredPlan));

  test.each([
    { name: 'unaware-of-removal', state: 'left' },
    { name: 'only-copy-of-removal', state: 'left' },
    { name: 'stale-last-read', state: 'not-member' },
    { name: 'stale-configuration', state: 'joining' },
  ])('$name: a node serves again after the state $state', async ({ name, state }) => {
    const { verdict, runRecord } = await simulate(name);
    const changes = runRecord.changes.filter((change) => 'state' in change);
    const reached = changes.find((change) => change.state === state);
    expect(reached).toBeDefined();
    expect(changes.findLast(({ node }) => node === reached?.node)?.state).toBe('serving');
    expect(verdict.valid).toBe(true);
  });

  test.each([
    { name: 'evicted-member', node: 'n1' },
    { name: 'evicted-after-return', node: 'n5' },
  ])('$name: a member that a join evicted is readmitted', async ({ name, node }) => {
    const { verdict, runRecord } = await simulate(name);
    expect(runRecord.changes).toContainEqual(expect.objectContaining({ node, state: 'left' }));
    expect(verdict.valid).toBe(true);
  });
});
