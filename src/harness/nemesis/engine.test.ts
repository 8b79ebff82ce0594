import { describe, expect, test } from 'vitest';
import type { NodeName } from '../../base/operation.ts';
import { cut } from './draw.ts';
import { FaultEngine } from './engine.ts';
import type { Fault, FaultReport } from './fault.ts';
import { FAULT_KINDS, KINDS, shapeNames } from './kinds.ts';
import { faultOf, Lab, status } from './place.case.ts';
import { carryOut, type Work } from './work.ts';

const NAMES = ['n1', 'n2', 'n3'];

/** An engine on a place of its own, and a way to see how a report turns out in the end. */
function lab(holdsTheDead = true) {
  const at = new Lab(holdsTheDead);
  const engine = new FaultEngine(at);
  const report = (work: Work<FaultReport>): FaultReport => {
    let said: FaultReport | undefined;
    carryOut(
      work,
      (value) => (said = value),
      (error) => {
        throw error;
      },
    );
    for (let ms = 0; said === undefined && ms < 1000; ms++) at.pass(1);
    if (said === undefined) throw new Error('there is no report yet');
    return said;
  };
  return {
    at,
    engine,
    inject: (fault: Fault): FaultReport => report(engine.inject(fault)),
    undo: (id: number): FaultReport => report(engine.undo(id)),
  };
}

const kill = (id: number, nodes: readonly NodeName[], survivors = 0): Fault =>
  faultOf(id, { kind: 'kill', nodes, params: survivors === 0 ? {} : { survivors } });

describe('a node that two faults strike', () => {
  test('is down until both kills are over, whichever ends first', () => {
    const { at, inject, undo } = lab();
    expect(inject(kill(1, ['n2']))).toMatchObject({ nodes: ['n2'], bitten: true });
    expect(inject(kill(2, ['n1', 'n2']))).toMatchObject({ nodes: ['n1'], counters: { killed: 1 } });
    expect(undo(1)).toMatchObject({ counters: { restarted: 0 } });
    expect([...at.dead].toSorted()).toEqual(['n1', 'n2']);
    // n2 was down already when the second one came; it is the last that keeps it so.
    expect(undo(2)).toMatchObject({ counters: { killed: 1, restarted: 2 } });
    expect(at.dead.size).toBe(0);
  });

  test('in virtual time is kept down only by the one that killed it', () => {
    const { at, inject, undo } = lab(false);
    inject(kill(1, ['n2']));
    inject(kill(2, ['n1', 'n2']));
    expect(undo(1)).toMatchObject({ counters: { restarted: 1 } });
    expect([...at.dead]).toEqual(['n1']);
  });

  test('goes on when its place says so: each pause is told by its number', () => {
    const { at, inject, undo } = lab();
    for (const id of [1, 2]) inject(faultOf(id, { kind: 'pause', nodes: ['n1'] }));
    at.pass(200);
    expect(undo(1)).toMatchObject({ bitten: true, counters: { stopped: 1, stoppedMs: 200 } });
    expect([...(at.still.get('n1') ?? [])]).toEqual([2]);
  });
});

describe('a fault that takes memory', () => {
  test('strikes whom it names while another holds the data', () => {
    const { at, engine, inject, undo } = lab();
    expect(inject(kill(1, ['n1', 'n2'], 1))).toMatchObject({ nodes: ['n1', 'n2'] });
    expect(engine.keepsDown('n1')).toBe(true);
    expect(undo(1)).toMatchObject({ counters: { restarted: 2 } });
    expect(engine.keepsDown('n1')).toBe(false);
    expect(at.log).toEqual(['kill n1', 'kill n2', 'start n1', 'start n2']);
  });

  test('spares the last that does, and says so', () => {
    const { at, inject, undo } = lab();
    at.says = () => [status('n2'), status('n3', { state: 'joining' })];
    const report = inject(kill(1, ['n2', 'n3'], 1));
    expect(report).toMatchObject({ nodes: ['n3'], counters: { killed: 1, spared: 1 } });
    expect(inject(kill(2, ['n2'], 1))).toMatchObject({ bitten: false, nodes: [] });
    expect(undo(2)).toMatchObject({ counters: { spared: 1 } });
    expect(at.log).toEqual(['kill n3']);
  });

  test('does not count on a node that another fault may take at the same time', () => {
    const { at, engine } = lab();
    at.says = () => [status('n1'), status('n2')];
    const said: FaultReport[] = [];
    for (const [id, node] of [
      [1, 'n1'],
      [2, 'n2'],
    ] as const)
      carryOut(
        engine.inject(kill(id, [node], 1)),
        (report) => said.push(report),
        () => {},
      );
    at.pass(10);
    expect(said.map(({ bitten }) => bitten)).toEqual([true, false]);
    expect(at.log).toEqual(['kill n1']);
  });

  test('spares nobody by hand, nor where the nodes cannot be asked', () => {
    const byHand = lab();
    byHand.at.says = () => [status('n1')];
    expect(byHand.inject(kill(1, ['n1']))).toMatchObject({ nodes: ['n1'] });
    const mute = lab();
    mute.at.says = () => undefined;
    expect(mute.inject(kill(1, NAMES, 1))).toMatchObject({ nodes: NAMES });
  });
});

test('a roll goes from one to the next when that is back, and ends with the last one started', () => {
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

test('a roll that ends at any moment, in the middle of a strike too, leaves nobody dead', () => {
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

test('others die late in the time of one that is cut off, and are back before it hears them', () => {
  const { at, inject, undo } = lab();
  const fault = faultOf(5, {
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

test('where nodes say nothing of their data, a roll waits until the last one serves', () => {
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

test('a fault that could not be taken back is still on, and can be undone again', () => {
  const { at, inject, undo } = lab();
  at.stuck = 2;
  const cut = faultOf(5, { kind: 'partition', links: [['n1', 'n2']] });
  expect(inject(cut)).not.toHaveProperty('error');
  for (let tries = 0; tries < 2; tries++) {
    const report = undo(5);
    expect(report).toMatchObject({ id: 5, left: true, bitten: false });
    expect(report.error).toBe('it is still on: n2: iptables: resource temporarily unavailable');
  }
  expect(inject(cut)).toMatchObject({ error: 'fault 5 is on already' });
  const last = undo(5);
  expect(last).toMatchObject({ bitten: true, counters: { packets: 7 } });
  expect(last).not.toHaveProperty('left');
  expect(undo(5)).toMatchObject({ error: 'no fault 5 is on' });
});

test('what cannot be done is an error, and on some of the nodes alone is counted', () => {
  const { inject, undo } = lab();
  expect(inject(kill(1, ['n9']))).toMatchObject({ bitten: false, error: 'there is no node n9' });
  expect(undo(1).error).toBe('no fault 1 is on');
  const some = inject(kill(1, ['n1', 'n9']));
  expect(some).toMatchObject({ bitten: true, nodes: ['n1'], counters: { killed: 1, failed: 1 } });
  const dance = inject(faultOf(2, { kind: 'member', shape: 'dance' }));
  expect(dance).toMatchObject({ error: 'nothing here can carry out "member:dance"' });
});

test('whoever leads is struck, with all links where it is a partition', () => {
  const { at, inject } = lab();
  const cut = faultOf(1, { kind: 'partition', shape: 'leader', nodes: 'leader' });
  expect(inject(cut)).toMatchObject({ error: 'no node says who the leader is' });
  at.says = () => NAMES.map((name) => status(name, { leader: 1 }));
  expect(inject(cut).nodes).toEqual(['n2']);
  expect(inject({ ...cut, id: 2 }).links).toHaveLength(4);
  expect(inject({ ...cut, id: 3, kind: 'kill' })).toMatchObject({ nodes: ['n2'], links: [] });
});

test('one that is replaced comes back, and the new one goes', () => {
  const { at, inject, undo } = lab();
  const replace = faultOf(1, { kind: 'member', shape: 'replace', nodes: ['n2'] });
  expect(inject(replace)).toMatchObject({ bitten: true, nodes: ['n2', 'n4'] });
  expect(at.dead.has('n2')).toBe(true);
  expect(undo(1)).toMatchObject({ counters: { killed: 1, returned: 1, dismissed: 1 } });
  expect(at.log.filter((what) => !/view|has/.test(what))).toEqual([
    ...['kill n2', 'add', 'n4 comes'],
    ...['start n2', 'n2 comes', 'n4 goes', 'remove n4'],
  ]);
});

test('a node that is throttled stands still in turns, and runs in the end', () => {
  const { at, inject, undo } = lab();
  const params = { percent: 75, periodMs: 100 };
  inject(faultOf(1, { kind: 'throttle', nodes: ['n1'], params }));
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

test('a move of a clock that is not told from reading it proves nothing', () => {
  const { inject, undo } = lab();
  inject(faultOf(1, { kind: 'clock', shape: 'bump', nodes: ['n1'] }));
  expect(undo(1)).toMatchObject({ bitten: false, counters: { clockMovedUs: 49 } });
});

test.each(FAULT_KINDS)('%s: every shape can be carried out and taken back', (kind) => {
  expect(Object.keys(KINDS[kind].proof).length).toBeGreaterThan(0);
  for (const shape of shapeNames(kind)) {
    const { inject, undo } = lab();
    const links = [
      ['n1', 'n2'],
      ['n2', 'n1'],
    ] as const;
    const nodes = shape === 'join' ? [] : ['n1'];
    expect(inject(faultOf(1, { kind, shape, nodes, links }))).not.toHaveProperty('error');
    expect(undo(1)).not.toHaveProperty('error');
  }
});
