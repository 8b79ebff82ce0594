import { describe, expect, test } from 'vitest';
import type { NodeName } from '../base/operation.ts';
import { cut } from './draw.ts';
import { FaultEngine } from './engine.ts';
import type { Injection, FaultReport } from './fault.ts';
import { FAULT_KINDS, KINDS, shapeNames } from './kinds.ts';
import { buildFault, Lab, status } from './fault-site.case.ts';
import { runWork, type Work } from './work.ts';

const NAMES = ['n1', 'n2', 'n3'];

/** Creates an engine on a fake site, with helpers that return the final report of each call. */
function lab() {
  const at = new Lab();
  const engine = new FaultEngine(at);
  const report = (work: Work<FaultReport>): FaultReport => {
    let output: FaultReport | undefined;
    runWork(
      work,
      (value) => (output = value),
      (error) => {
        throw error;
      },
    );
    for (let ms = 0; output === undefined && ms < 1000; ms++) at.pass(1);
    if (output === undefined) throw new Error('there is no report yet');
    return output;
  };
  return {
    at,
    engine,
    inject: (fault: Injection): FaultReport => report(engine.inject(fault)),
    undo: (id: number): FaultReport => report(engine.undo(id)),
  };
}

const kill = (id: number, nodes: readonly NodeName[], survivors = 0): Injection =>
  buildFault(id, { kind: 'kill', nodes, params: survivors === 0 ? {} : { survivors } });

describe('a node affected by two faults', () => {
  test('stays down until both kills are healed, in either order', () => {
    const { at, inject, undo } = lab();
    expect(inject(kill(1, ['n2']))).toMatchObject({ nodes: ['n2'], bitten: true });
    expect(inject(kill(2, ['n1', 'n2']))).toMatchObject({ nodes: ['n1'], counters: { killed: 1 } });
    expect(undo(1)).toMatchObject({ counters: { restarted: 0 } });
    expect([...at.dead].toSorted()).toEqual(['n1', 'n2']);
    // n2 was already down when the second kill came, and that kill is the last to keep it down.
    expect(undo(2)).toMatchObject({ counters: { killed: 1, restarted: 2 } });
    expect(at.dead.size).toBe(0);
  });

  test('resumes when the site decides, which receives the id of each pause', () => {
    const { at, inject, undo } = lab();
    for (const id of [1, 2]) inject(buildFault(id, { kind: 'pause', nodes: ['n1'] }));
    at.pass(200);
    expect(undo(1)).toMatchObject({ bitten: true, counters: { stopped: 1, stoppedMs: 200 } });
    expect([...(at.still.get('n1') ?? [])]).toEqual([2]);
  });
});

describe('a fault that destroys in-memory data', () => {
  test('kills the named nodes while another node has the data', () => {
    const { at, engine, inject, undo } = lab();
    expect(inject(kill(1, ['n1', 'n2'], 1))).toMatchObject({ nodes: ['n1', 'n2'] });
    expect(engine.keepsDown('n1')).toBe(true);
    expect(undo(1)).toMatchObject({ counters: { restarted: 2 } });
    expect(engine.keepsDown('n1')).toBe(false);
    expect(at.log).toEqual(['kill n1', 'kill n2', 'start n1', 'start n2']);
  });

  test('spares the last node that has the data and reports that', () => {
    const { at, inject, undo } = lab();
    at.says = () => [status('n2'), status('n3', { state: 'joining' })];
    const report = inject(kill(1, ['n2', 'n3'], 1));
    expect(report).toMatchObject({ nodes: ['n3'], counters: { killed: 1, spared: 1 } });
    expect(inject(kill(2, ['n2'], 1))).toMatchObject({ bitten: false, nodes: [] });
    expect(undo(2)).toMatchObject({ counters: { spared: 1 } });
    expect(at.log).toEqual(['kill n3']);
  });

  test('does not rely on a node that a concurrent fault may kill', () => {
    const { at, engine } = lab();
    at.says = () => [status('n1'), status('n2')];
    const output: FaultReport[] = [];
    for (const [id, node] of [
      [1, 'n1'],
      [2, 'n2'],
    ] as const)
      runWork(
        engine.inject(kill(id, [node], 1)),
        (report) => output.push(report),
        () => {},
      );
    at.pass(10);
    expect(output.map(({ bitten }) => bitten)).toEqual([true, false]);
    expect(at.log).toEqual(['kill n1']);
  });

  test('spares no node if it is manual or the nodes report no status', () => {
    const byHand = lab();
    byHand.at.says = () => [status('n1')];
    expect(byHand.inject(kill(1, ['n1']))).toMatchObject({ nodes: ['n1'] });
    const mute = lab();
    mute.at.says = () => undefined;
    expect(mute.inject(kill(1, NAMES, 1))).toMatchObject({ nodes: NAMES });
  });
});

test('rolls to the next node once the previous one has recovered, and ends with all nodes running', () => {
  const { at, engine, inject, undo } = lab();
  const roll = { ...kill(5, NAMES, 1), shape: 'rolling' };
  expect(inject(roll)).toMatchObject({ bitten: true, counters: { killed: 1 } });
  while (at.log.length < 5) {
    expect(at.dead.size).toBeLessThan(2);
    at.pass(10);
  }
  at.pass(250);
  const report = undo(5);
  expect(at.log.slice(0, 5)).toEqual(['kill n1', 'start n1', 'kill n2', 'start n2', 'kill n3']);
  expect(at.dead.size).toBe(0);
  expect(report.nodes).toEqual(NAMES);
  expect(report.counters['restarted']).toBe(report.counters['killed']);
  expect(engine.keepsDown('n3')).toBe(false);
  const { length } = at.log;
  at.pass(5000);
  expect(at.log).toHaveLength(length);
});

test('a roll leaves the restarted node its gap before it kills the next', () => {
  const { at, inject, undo } = lab();
  inject({ ...kill(5, NAMES, 1), shape: 'rolling', params: { gapMs: 5000 } });
  at.pass(5000);
  expect(at.log).toEqual(['kill n1', 'start n1']);
  at.pass(500);
  expect(at.log[2]).toBe('kill n2');
  undo(5);
});

test('leaves no node down when a roll is healed at any moment, even mid-kill', () => {
  for (let ms = 0; ms < 620; ms++) {
    const { at, inject, undo } = lab();
    inject({ ...kill(5, NAMES, 1), shape: 'rolling' });
    at.pass(ms);
    const { counters } = undo(5);
    expect([at.dead.size, counters['restarted']], `after ${ms} ms`).toEqual([
      0,
      counters['killed'],
    ]);
  }
});

test("kills other nodes late in a node's isolation and restarts them before it reconnects", () => {
  const { at, inject, undo } = lab();
  const fault = buildFault(5, {
    kind: 'partition',
    shape: 'restart',
    nodes: NAMES,
    links: cut(['n2'], ['n1', 'n3']),
    forNs: 400e6,
  });
  inject(fault);
  at.pass(299);
  expect(at.log).toEqual(['disturb 5']);
  at.pass(1);
  expect(undo(5)).toMatchObject({
    nodes: ['n1', 'n3'],
    bitten: true,
    counters: { killed: 2, restarted: 2 },
  });
  expect(at.log).toEqual(['disturb 5', 'kill n1', 'kill n3', 'start n1', 'start n3']);

  inject(fault);
  undo(5);
  at.pass(1000);
  expect(at.log.slice(5)).toEqual(['disturb 5']);

  expect(inject({ ...fault, forNs: 0 })).toMatchObject({ counters: { killed: 2 } });
  undo(5);
});

test('waits until the previous node serves if nodes do not report their data', () => {
  const { at, inject, undo } = lab();
  at.says = () => undefined;
  at.starting.add('n1');
  inject({ ...kill(5, NAMES, 1), shape: 'rolling' });
  at.pass(5000);
  expect(at.log).toEqual(['kill n1', 'start n1']);
  at.starting.clear();
  at.pass(150);
  expect(at.log.slice(2)).toEqual(['kill n2']);
  at.pass(5000);
  undo(5);
});

test('keeps a fault active if healing fails, and allows a retry', () => {
  const { at, inject, undo } = lab();
  at.stuck = 2;
  const cut = buildFault(5, { kind: 'partition', links: [['n1', 'n2']] });
  expect(inject(cut)).not.toHaveProperty('error');
  for (let tries = 0; tries < 2; tries++) {
    const report = undo(5);
    expect(report).toMatchObject({ id: 5, left: true, bitten: false });
    expect(report.error).toBe(
      'the fault is still active: n2: iptables: resource temporarily unavailable',
    );
  }
  expect(inject(cut)).toMatchObject({ error: 'fault 5 is already active' });
  const last = undo(5);
  expect(last).toMatchObject({ bitten: true, counters: { packets: 7 } });
  expect(last).not.toHaveProperty('left');
  expect(undo(5)).toMatchObject({ error: 'fault 5 is not active' });
});

test('reports total failure as an error and counts partial failure', () => {
  const { inject, undo } = lab();
  expect(inject(kill(1, ['n9']))).toMatchObject({ bitten: false, error: 'unknown node n9' });
  expect(undo(1).error).toBe('fault 1 is not active');
  const some = inject(kill(1, ['n1', 'n9']));
  expect(some).toMatchObject({ bitten: true, nodes: ['n1'], counters: { killed: 1, failed: 1 } });
  const dance = inject(buildFault(2, { kind: 'member', shape: 'dance' }));
  expect(dance).toMatchObject({ error: 'this runtime does not support "member:dance"' });
});

test('targets the current leader, and all of its links for a partition', () => {
  const { at, inject } = lab();
  const cut = buildFault(1, { kind: 'partition', shape: 'leader', nodes: 'leader' });
  expect(inject(cut)).toMatchObject({ error: 'no node reports a leader' });
  at.says = () => NAMES.map((name) => status(name, { leader: 1 }));
  expect(inject(cut).nodes).toEqual(['n2']);
  expect(inject({ ...cut, id: 2 }).links).toHaveLength(4);
  expect(inject({ ...cut, id: 3, kind: 'kill' })).toMatchObject({ nodes: ['n2'], links: [] });
});

test('restores a replaced node and removes its replacement on heal', () => {
  const { at, inject, undo } = lab();
  const replace = buildFault(1, { kind: 'member', shape: 'replace', nodes: ['n2'] });
  expect(inject(replace)).toMatchObject({ bitten: true, nodes: ['n2', 'n4'] });
  expect(at.dead.has('n2')).toBe(true);
  expect(undo(1)).toMatchObject({ counters: { killed: 1, returned: 1, dismissed: 1 } });
  expect(at.log.filter((what) => !/view|has/.test(what))).toEqual([
    'kill n2',
    'add',
    'n4 comes',
    'start n2',
    'n2 comes',
    'n4 goes',
    'remove n4',
  ]);
});

test('pauses a throttled node intermittently and leaves it running', () => {
  const { at, inject, undo } = lab();
  const params = { percent: 75, periodMs: 100 };
  inject(buildFault(1, { kind: 'throttle', nodes: ['n1'], params }));
  const looks = Array.from({ length: 40 }, () => {
    at.pass(10);
    return at.still.get('n1')?.size;
  });
  expect(looks.filter((size) => size === 1).length).toBeGreaterThan(25);
  expect(looks.filter((size) => size === 0).length).toBeGreaterThan(5);
  expect(undo(1)).toMatchObject({ bitten: true, counters: { stops: 5 } });
  at.pass(1000);
  expect(at.still.get('n1')?.size).toBe(0);
});

test('does not count a clock skew that is within the measurement error', () => {
  const { inject, undo } = lab();
  inject(buildFault(1, { kind: 'clock', shape: 'bump', nodes: ['n1'] }));
  expect(undo(1)).toMatchObject({ bitten: false, counters: { clockMovedUs: 49 } });
});

// Custom faults do not run in the engine.
test.each(FAULT_KINDS.filter((kind) => kind !== 'custom'))(
  '%s: injects and heals every shape',
  (kind) => {
    expect(Object.keys(KINDS[kind].proof).length).toBeGreaterThan(0);
    for (const shape of shapeNames(kind)) {
      const { inject, undo } = lab();
      const links = [
        ['n1', 'n2'],
        ['n2', 'n1'],
      ] as const;
      const nodes = shape === 'join' ? [] : ['n1'];
      expect(inject(buildFault(1, { kind, shape, nodes, links }))).not.toHaveProperty('error');
      expect(undo(1)).not.toHaveProperty('error');
    }
  },
);

test('a kill does not rely on a node that has joined only for the duration of a fault', () => {
  const { at, inject, undo } = lab();
  const members = [0, 3].map((id) => ({ id, inc: 1 }));
  at.says = () => (['n1', 'n4'] as const).map((name) => status(name, { members }));
  inject(buildFault(1, { kind: 'member', shape: 'join' }));
  expect(inject(kill(2, ['n1'], 1))).toMatchObject({ nodes: [], counters: { spared: 1 } });
  undo(1);
  expect(inject(kill(3, ['n1'], 1))).toMatchObject({ nodes: ['n1'] });
});
