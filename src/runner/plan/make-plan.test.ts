import { describe, expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../clients/workload.ts';
import { type Fault, FAULT_KINDS, HANDOVER_SEQUENCE, scheduleEndNs } from '../../nemesis/fault.ts';
import { findSequence, withTrigger } from '../../nemesis/timing-access.ts';
import type { Nemesis } from '../../nemesis/custom-schedule.ts';
import { guardNemesis } from '../setup/guard-nemesis.ts';
import store from '../../kv/target.ts';
import type { Capabilities } from '../../cluster/system.ts';
import rmw from '../../../workloads/rmw.ts';
import { SUPPORTED } from './make-plan.case.ts';
import { makePlan } from './make-plan.ts';
import type { PlanContext } from './plan-context.ts';
import { formatRepeatCommand, type PlanRequest } from './plan-request.ts';
import { resolveSubject } from '../setup/resolve-subject.ts';

const workload: Workload = {
  name: 'mine',
  needs: ['read', 'write'],
  checks: ['linearizable'],
  mix: { read: 1, write: 2 },
  init: () => ({}),
  next: () => 'done',
};

const capabilities = {
  ...Object.fromEntries(FAULT_KINDS.map((kind) => [kind, true])),
  kill: 'it would come back as a stranger',
  loss: 'no packets',
} as unknown as Capabilities;

const context: PlanContext = {
  version: '0',
  commit: 'abc',
  runtime: 'process',
  system: 'hermes',
  operations: ['read', 'write', 'cas', 'getset', 'add'],
  modes: [],
  subject: store.createSubject({}),
  capabilities,
  workload,
  extensions: [],
  nemeses: new Map(),
};

const external = { subject: await resolveSubject({ system: 'etcd' }) };

const plan = (request: PlanRequest, more: Partial<PlanContext> = {}) =>
  makePlan(request, 7, { ...context, ...more });

describe('a plan', () => {
  test('spreads operations over the faults of a long run', () => {
    expect(plan({ timeLimitS: 600 }).ops).toBe(240_000);
    expect(plan({ timeLimitS: 600, nemesis: ['kill'] }, { capabilities: SUPPORTED }).ops).toBe(
      240_000,
    );
    expect(plan({ timeLimitS: 600, races: true }).ops).toBe(60_000);
    expect(plan({ timeLimitS: 3 }).ops).toBe(2000);
    expect(plan({ timeLimitS: 600, ops: 50 }).ops).toBe(50);
  });

  test('ends by coverage unless it has a time limit, and its limit grows with the failover', () => {
    expect(plan({ timeLimitS: 20 })).not.toHaveProperty('coverage');
    expect(plan({ nemesis: ['classic'] })).not.toHaveProperty('coverage');
    const counted = plan({ ops: 200 });
    expect(counted).toMatchObject({ ops: 200, coverage: { handovers: 5, updates: 10 } });
    expect(counted).not.toHaveProperty('minOps');
    expect(plan({}, { module: { path: 'mine.ts', sha256: '' } })).not.toHaveProperty('minOps');
    const { coverage, timeLimitMs } = plan({ failoverS: 30 });
    expect(coverage?.limitNs).toBeGreaterThan(10 * plan({}).coverage!.limitNs);
    expect(timeLimitMs * 1e6).toBeGreaterThan(coverage!.limitNs);
  });

  test('of a simulated run has neither an initial check nor a final write', () => {
    expect(plan({}, external)).toMatchObject({
      initialCheck: { operations: ['read', 'write'] },
      final: { writeMs: 30_000 },
    });
    const simulated = plan({}, { runtime: 'sim', client: 'client.py' });
    expect([simulated.initialCheck, simulated.final.writeMs]).toEqual([undefined, undefined]);
  });

  test('has a caveat if the check exceeds what the system promises', () => {
    const modes = [
      { name: 'primary', promises: ['linearizable'], about: '', caveat: 'Failovers lose writes.' },
      {
        name: 'local',
        promises: ['monotonic-reads'],
        about: '',
        workloadCaveats: { rmw: 'Stale.' },
      },
    ];
    expect(plan({}, { modes }).caveat).toBe(
      'Failovers lose writes. With --mode local, the run should pass.',
    );
    expect(plan({ args: ['--no-fsync'] }, { modes }).caveat).toContain('local and without --arg');
    expect(plan({ mode: 'local' }, { modes }).caveat).toBeUndefined();
    expect(plan({ mode: 'local' }, { modes, workload: rmw }).caveat).toBe('Stale.');
    expect(plan({ mode: 'local', expect: ['linearizable'] }, { modes }).caveat).toMatch(
      /^--expect asks for linearizable; .* monotonic-reads\.$/,
    );
  });

  test('contains every default, serializes to JSON and is frozen', () => {
    const made = plan({});
    expect(made.nodes).toHaveLength(5);
    expect(made).toMatchObject({
      seed: 7,
      minOps: 2000,
      clients: { count: 30, pacing: 'handovers' },
    });
    expect(made.nemesis).toEqual(['partition', 'pause', 'disconnect', 'messages']);
    expect(made.faults.length).toBeGreaterThan(5);
    expect(JSON.parse(JSON.stringify(made))).toEqual(made);
    expect(Object.isFrozen(made)).toBe(true);
    expect(plan({})).toEqual(made);
  });

  test('schedules faults for the estimated duration of the workload', () => {
    const endS = (request: PlanRequest): number =>
      scheduleEndNs(plan({ ...request, nemesis: ['classic'] }).faults) / 1e9;
    expect(endS({ ops: 20_000, concurrency: '10' })).toBeGreaterThan(35);
    expect(endS({ ops: 20_000, concurrency: '10' })).toBeLessThanOrEqual(40);
    expect(endS({ ops: 20_000, concurrency: '100' })).toBe(endS({}));
    expect(endS({ ops: 2000, rate: '100' })).toBeGreaterThan(15);
    expect(endS({ ops: 2000, rate: '100' })).toBeLessThanOrEqual(20);
    expect(endS({ ops: 20_000, timeLimitS: 15 })).toBeLessThanOrEqual(15);
  });

  test('uses closed-loop pacing without faults', () => {
    expect(plan({ nemesis: ['none'] })).toMatchObject({ faults: [], clients: { pacing: 'max' } });
  });

  test('uses only the default faults that the runtime supports', () => {
    const unable = { ...capabilities, messages: 'no frames', pause: 'not ours' };
    expect(plan({}, { capabilities: unable }).nemesis).toEqual(['partition', 'disconnect']);
  });

  test('handles clients per node, rates and time limits', () => {
    expect(plan({ concurrency: '2n', nodes: 3 }).clients.count).toBe(6);
    expect(plan({ rate: '50', timeLimitS: 10, nemesis: ['none'] })).toMatchObject({
      ops: 500,
      timeLimitMs: 10_000,
      clients: { pacing: { opsPerSecond: 50 } },
    });
    expect(plan({ timeLimitS: 10, nemesis: ['none'] }).ops).toBe(1_000_000);
    const long = plan({ timeLimitS: 30, nemesis: ['classic'] });
    expect(Math.max(...long.faults.map(({ atNs, forNs }) => atNs + forNs))).toBeLessThanOrEqual(
      30e9,
    );
    expect(plan({ timeScale: 2 })).toMatchObject({
      final: { rejoinMs: 60_000, timeoutMs: 20_000 },
      clients: { timeoutMs: 3000 },
      timing: { scale: 2 },
    });
  });

  test('gives weight 0 to operations that --mix omits', () => {
    expect(plan({ mix: 'write=5' }).workload.mix).toEqual({ read: 0, write: 5 });
  });

  test('applies the settings that an injected bug needs, unless flags override them', () => {
    const mortal = {
      workload: rmw as Workload,
      capabilities: { ...capabilities, kill: true } as Capabilities,
    };
    const uncounted = plan({ bugs: ['M21'] }, mortal);
    expect(uncounted).toMatchObject({
      options: { chunkKeys: 1 },
      workload: { keys: 300, opsPerKey: 0 },
      clients: { count: 30 },
    });
    const reborn = plan({ bugs: ['M18'], keys: 7 }, mortal);
    expect(reborn).toMatchObject({ timing: { scale: 4 }, workload: { keys: 7 } });
    expect(reborn.nodes).toHaveLength(3);
    const lost = plan({ bugs: ['M11'] }, { workload: rmw as Workload });
    expect(lost).toMatchObject({ bugs: ['ack-own-replay'], options: { retry: false } });
    expect(lost.nemesis).toEqual(['messages:lose']);
    expect(lost.nodes).toHaveLength(2);
    const other = plan(
      { bugs: ['ack-own-replay'], nemesis: ['pause'], nodes: 4 },
      { workload: rmw as Workload },
    );
    expect(other.nemesis).toEqual(['pause']);
    expect(other.nodes).toHaveLength(4);
  });

  test('lets faults wait for an operation of the workload', () => {
    const waiting = plan({ nemesis: ['pause'], nemesisAfter: 'write' }).faults;
    expect(waiting).toMatchObject(
      plan({ nemesis: ['pause'] }).faults.map((fault) =>
        withTrigger(fault, { type: 'operation', name: 'write', timeoutNs: expect.any(Number) }),
      ),
    );
    expect(waiting.length).toBeGreaterThan(0);
  });

  test("combines a user's nemesis with the built-in ones", () => {
    const mine: Nemesis = {
      name: 'mine',
      schedule: (random, [node = '']) => [
        {
          id: 9,
          kind: 'pause',
          shape: 'one',
          atNs: random.below(5),
          forNs: 1e9,
          nodes: [node],
          links: [],
          params: {},
        },
      ],
    };
    const nemeses = new Map([['./mine.ts', guardNemesis(mine, './mine.ts')]]);
    const alone = plan({ nemesis: ['./mine.ts'] }, { nemeses });
    expect(alone.faults).toHaveLength(1);
    expect(alone.nemesis).toEqual(['./mine.ts']);
    const both = plan({ nemesis: ['partition,./mine.ts'] }, { nemeses });
    expect(both.faults.map(({ id }) => id)).toEqual(both.faults.map((_, i) => i + 1));
    expect(both.faults.length).toBeGreaterThan(5);
  });

  test.each([-1, 0, 1, 2])('shares the sequence %d of a file with no other faults', (sequence) => {
    const define = (name: string, node: string): [string, Nemesis<Fault>] => {
      const pause = { id: 0, kind: 'pause', shape: 'one', links: [], params: {} } as const;
      const faults = [sequence, sequence, sequence + 1].map((each, i) => ({
        ...pause,
        nodes: [node],
        atNs: (i + 1) * 1e9,
        forNs: 1e8,
        sequence: each,
      }));
      return [name, guardNemesis({ name, schedule: () => faults }, name)];
    };
    const nemeses = new Map([define('./a.ts', 'n1'), define('./b.ts', 'n2')]);
    const { faults } = plan({ nemesis: ['partition,./a.ts,./b.ts'] }, { nemeses });
    const custom = [...Map.groupBy(faults, findSequence)].filter(([, own]) =>
      own.some(({ kind }) => kind === 'pause'),
    );
    expect(custom.map(([, own]) => own.map(({ nodes }) => nodes[0]).join())).toEqual([
      'n1,n1',
      'n2,n2',
      'n1',
      'n2',
    ]);
    // The episodes would wait for the end of the handovers' sequence.
    for (const [number] of custom) expect(number).toBeGreaterThan(HANDOVER_SEQUENCE);
  });
});

describe('invalid requests', () => {
  test.each<[string, PlanRequest, RegExp]>([
    ['kill', { nemesis: ['kill'] }, /stranger/],
    ['loss where there are no packets', { nemesis: ['loss'] }, /no packets/],
    ['an operation that nobody makes', { nemesisAfter: 'fly' }, /has no such operation/],
    ['a bug that nobody planted', { bugs: ['M99'] }, /no bug "M99"/],
    ['no nodes', { nodes: 0 }, /--nodes 0/],
    ['nodes with gaps', { nodes: ['n1', 'n3'] }, /without gaps/],
    ['concurrency', { concurrency: 'many' }, /expected a number of clients/],
    ['rate', { rate: '-3' }, /Invalid --rate/],
    ['distribution', { keyDistribution: 'normal' }, /--key-dist/],
    ['mix', { mix: 'read=1,fly=2' }, /has no such operation/],
    ['an empty mix', { mix: 'read=0' }, /every operation the weight 0/],
    ['option', { options: ['warp=9'] }, /unknown option/],
    ['option value', { options: ['o3=maybe'] }, /must be on, off or a whole number/],
    ['ops', { ops: 0 }, /--ops/],
    ['scale', { timeScale: 0 }, /--time-scale/],
  ])('%s', (_, request, message) => {
    expect(() => plan(request)).toThrow(UserError);
    expect(() => plan(request)).toThrow(message);
  });

  test('rejects a workload or mix that needs unsupported operations', () => {
    const counter = { operations: ['add', 'read'], system: 'counter' };
    expect(() => plan({ mix: 'write=1' }, counter)).toThrow(/--mix includes write, which counter/);
    const bare = { ...workload, mix: {} };
    expect(() => plan({}, { ...counter, workload: bare })).toThrow(
      /mine needs write, which counter/,
    );
    expect(() => plan({}, counter)).toThrow(
      /counter supports none of the updates in the workload mine/,
    );
    expect(plan({ mix: 'read=1' }, counter).workload.mix).toEqual({ read: 1, write: 0 });
  });

  test('records the mode and its guarantees, unless it is the default', () => {
    const strong = { name: 'quorum', promises: ['linearizable'], about: 'asks a majority' };
    const weak = { name: 'local', promises: ['monotonic-reads'], about: 'asks one' };
    const modes = [strong, weak];
    expect(plan({}, { modes }).mode).toBeUndefined();
    expect(plan({ mode: 'quorum' }, { modes }).mode).toBeUndefined();
    expect(plan({ mode: 'local' }, { modes }).mode).toEqual({
      name: 'local',
      promises: ['monotonic-reads'],
    });
    expect(() => plan({ mode: 'best' }, { modes })).toThrow(/hermes has no such mode/);
  });

  test('rejects --bug for a third-party system', () => {
    expect(() => plan({ bugs: ['M1'] }, external)).toThrow(/only into the built-in store/);
  });
});

test('the repeat command contains the requested flags, quoted for a shell', () => {
  const request: PlanRequest = {
    bugs: ['M1', 'M2'],
    nodes: 3,
    nemesis: ['partition:[one,bridge]'],
    workload: './my work.ts',
    concurrency: '2n',
    rate: 'max',
  };
  expect(formatRepeatCommand(request, 7)).toBe(
    "hermes fuzz --bug M1,M2 --nodes 3 --workload './my work.ts' --concurrency 2n --rate max --nemesis 'partition:[one,bridge]' --seed 7",
  );
  expect(formatRepeatCommand({}, 7)).toBe('hermes fuzz --seed 7');
  const manner = {
    allowMissingFaults: true,
    stopOnViolation: true,
    check: { timeLimitS: 5, memoryMb: undefined },
  };
  expect(formatRepeatCommand({}, 7, manner)).toBe(
    'hermes fuzz --check-time-limit 5 --allow-missing-faults --stop-on-violation --seed 7',
  );
});

test('options accept on and off, as those of a replica do', () => {
  const { options } = plan({ options: ['o1=on,o2=off', 'o3, x1=false,chunkKeys=2'] });
  expect(options).toEqual({ o1: true, o2: false, o3: true, x1: false, chunkKeys: 2 });
});
