import { TIMING, IsolatedNode, receivers, ref } from './isolated-node.case.ts';
import { describe, expect, test } from 'vitest';
import { nextView } from '../next-view.ts';
import { HOLD_TIMER } from './agreement.ts';
import { holdUs } from './lease.ts';
import { acceptWithout, ballot, member, one, record, without } from './member.case.ts';

const { leaseUs } = TIMING;

describe('acceptor', () => {
  test('sends a promise once it is durable, and repeats it for a duplicate request', () => {
    const n = member();
    const written = n.records.length;
    const [promise] = n.get(ref(1), { kind: 'PREPARE', slot: 2, ballot: ballot(1) });
    expect(promise).toMatchObject({ to: 1, after: written + 1 });
    expect(promise?.message).toMatchObject({ kind: 'PROMISE', slot: 2, accepted: null });
    expect(n.records.at(-1)).toMatchObject({ promised: ballot(1) });
    const again = n.get(ref(1), { kind: 'PREPARE', slot: 2, ballot: ballot(1) });
    expect(again).toEqual([promise]);
    expect(n.records.length).toBe(written + 1);
  });

  test('sends NACK for a lower ballot, a future slot or an invalid view', () => {
    const n = member();
    n.get(ref(2), { kind: 'PREPARE', slot: 2, ballot: ballot(3, 2) });
    n.get(ref(1), { kind: 'PREPARE', slot: 2, ballot: ballot(2) });
    expect(n.last('NACK')).toMatchObject({ why: 'ballot', promised: ballot(3, 2) });
    n.get(ref(1), { kind: 'ACCEPT', slot: 2, ballot: ballot(2), view: without(2) });
    expect(n.last('NACK')).toMatchObject({ why: 'ballot' });
    n.get(ref(1), { kind: 'PREPARE', slot: 4, ballot: ballot(9) });
    expect(n.last('NACK')).toMatchObject({ why: 'behind', slot: 4 });
    const bad = { ...without(2), full: [ref(7)] };
    n.get(ref(1), { kind: 'ACCEPT', slot: 2, ballot: ballot(9), view: bad });
    expect(n.last('NACK')).toMatchObject({ why: 'invalid' });
    expect(n.state.acceptor?.accepted).toBeNull();
  });

  test('responds with the decision for a slot that is already decided', () => {
    const n = member();
    n.get(ref(1), { kind: 'PREPARE', slot: 1, ballot: ballot(1) });
    expect(n.last('DECIDE')).toEqual({ kind: 'DECIDE', view: one });
    n.get(ref(1), { kind: 'VIEW_REQ', epoch: 0 });
    expect(n.last('DECIDE')).toEqual({ kind: 'DECIDE', view: one });
    expect(n.get(ref(1), { kind: 'VIEW_REQ', epoch: 1 })).toEqual([]);
  });

  test('sends ACCEPTED once it is durable, and reports the value to later ballots', () => {
    const n = member({ timing: { ...TIMING, leaseUs: 0 } });
    n.nowUs += 10_000;
    const [accepted] = n.get(ref(1), {
      kind: 'ACCEPT',
      slot: 2,
      ballot: ballot(1),
      view: without(2),
    });
    expect(accepted?.message).toMatchObject({ kind: 'ACCEPTED' });
    expect(accepted?.after).toBe(n.records.length);
    expect(n.records.at(-1)?.accepted).toEqual({ ballot: ballot(1), value: without(2) });
    const again = n.get(ref(1), { kind: 'ACCEPT', slot: 2, ballot: ballot(1), view: without(2) });
    expect(again).toEqual([accepted]);
    n.get(ref(2), { kind: 'PREPARE', slot: 2, ballot: ballot(2, 2) });
    expect(n.last('PROMISE')?.accepted?.value).toEqual(without(2));
  });

  test('sends HOLD while a grant may be in use, grants nothing meanwhile, and then sends ACCEPTED (N1, N4)', () => {
    const n = member();
    const granted = n.nowUs;
    n.nowUs += 1000;
    n.get(ref(1), { kind: 'ACCEPT', slot: 2, ballot: ballot(1), view: without(2) });
    expect(n.last('HOLD')?.leftUs).toBe(granted + holdUs(leaseUs) - n.nowUs);
    n.hear(ref(2));
    expect(n.last('HB_ACK')).toMatchObject({ to: ref(2), grant: false });
    n.hear(ref(1));
    expect(n.last('HB_ACK')).toMatchObject({ to: ref(1), grant: true });
    n.fire(HOLD_TIMER, 100);
    expect(n.last('HOLD')).toBeDefined();
    n.nowUs = granted + holdUs(leaseUs);
    const [accepted] = n.fire(HOLD_TIMER);
    expect(accepted?.message).toMatchObject({ kind: 'ACCEPTED', ballot: ballot(1) });
    n.hear(ref(2));
    expect(n.last('HB_ACK')).toMatchObject({ grant: false });
    expect(n.fire(HOLD_TIMER)).toEqual([]);
  });

  test('a held proposal is cancelled only by a higher PREPARE of its own proposer', () => {
    const n = member();
    n.get(ref(1), { kind: 'ACCEPT', slot: 2, ballot: ballot(1), view: without(2) });
    expect(n.get(ref(2), { kind: 'PREPARE', slot: 2, ballot: ballot(2, 2) })).toEqual([]);
    expect(n.state.waiting).not.toBeNull();
    n.get(ref(1), { kind: 'PREPARE', slot: 2, ballot: ballot(2) });
    expect(n.state.waiting).toBeNull();
    n.hear(ref(2));
    expect(n.last('HB_ACK')).toMatchObject({ grant: true });
  });

  test('a repeated PREPARE does not delay its own proposals again', () => {
    const n = member();
    const prepare = { kind: 'PREPARE', slot: 2, ballot: ballot(1) } as const;
    n.get(ref(1), prepare);
    const { quietUntilUs } = n.state;
    expect(quietUntilUs).toBeGreaterThan(n.nowUs);
    n.nowUs = quietUntilUs;
    n.get(ref(1), prepare);
    expect(n.state.quietUntilUs).toBe(quietUntilUs);
  });

  test('drops no member after a restart until forgotten grants have expired (N5)', () => {
    const n = new IsolatedNode({}, 2, [record()]);
    n.sync();
    const hold = n.get(ref(1), acceptWithout(2));
    expect(hold[0]?.message).toMatchObject({ kind: 'HOLD', leftUs: holdUs(leaseUs) });
    n.fire(HOLD_TIMER, holdUs(leaseUs));
    expect(n.last('ACCEPTED')).toBeDefined();
    const joins = new IsolatedNode({}, 2, [record()]);
    const shadow = nextView(one, one.full, [ref(5)]);
    joins.get(ref(1), { kind: 'ACCEPT', slot: 2, ballot: ballot(1), view: shadow });
    expect(joins.last('ACCEPTED')).toBeDefined();
  });

  test('keeps its promise and accepted value across a restart (N6)', () => {
    const accepted = { ballot: ballot(3), value: without(2) };
    const n = new IsolatedNode({}, 2, [record(), record({ promised: ballot(4), accepted })]);
    n.get(ref(1), { kind: 'PREPARE', slot: 2, ballot: ballot(3) });
    expect(n.last('NACK')).toMatchObject({ promised: ballot(4) });
    const [promise] = n.get(ref(2), { kind: 'PREPARE', slot: 2, ballot: ballot(5, 2) });
    expect(promise?.message).toMatchObject({ kind: 'PROMISE', accepted });
  });

  test('never votes after losing its disk, even after further restarts', () => {
    const n = new IsolatedNode({}, 5);
    expect(n.records).toMatchObject([{ votes: false }]);
    for (const incarnation of [n, new IsolatedNode({}, 6, [...n.records])]) {
      expect(incarnation.get(ref(1), { kind: 'PREPARE', slot: 1, ballot: ballot(1) })).toEqual([]);
      expect(incarnation.get(ref(1), { ...acceptWithout(2), slot: 1 })).toEqual([]);
      expect(incarnation.hear(ref(1))).toMatchObject([{ message: { grant: false } }]);
      expect(receivers(incarnation.beat(), 'HB')).toEqual([1, 2]);
    }
  });

  test('a node that is not an initial member does not vote', () => {
    const n = new IsolatedNode({ self: 3, members: [0, 1, 2, 3], acceptors: [0, 1, 2] });
    expect(n.get(ref(1), { kind: 'PREPARE', slot: 1, ballot: ballot(1) })).toEqual([]);
    expect(n.beat().map(({ to }) => to)).toEqual([0, 1, 2]);
    expect(n.last('HB')).toMatchObject({ join: true });
  });
});

describe('grants and leases', () => {
  test('grants leases only to the exact incarnations of full members (L-2)', () => {
    const n = member();
    n.get(ref(1), { kind: 'DECIDE', view: nextView(one, [ref(0), ref(1)], [ref(2, 4)]) });
    for (const [from, grant] of [
      [ref(1), true],
      [ref(2, 4), false],
      [ref(3), false],
    ] as const) {
      n.hear(from);
      expect(n.last('HB_ACK')).toMatchObject({ to: from, grant });
    }
  });

  test('a lease starts at the heartbeat and needs grants from a majority, including the local acceptor', () => {
    const n = member();
    n.beat();
    const requestedAtUs = n.nowUs;
    const seq = n.last('HB')?.seq ?? 0;
    expect(n.leaseUs).toBe(0);
    n.nowUs += 5000;
    n.get(ref(1), { kind: 'HB_ACK', to: ref(0), seq, grant: false, leaseUs });
    n.get(ref(1), { kind: 'HB_ACK', to: ref(0, 9), seq, grant: true, leaseUs });
    n.get(ref(1), { kind: 'HB_ACK', to: ref(1), seq, grant: true, leaseUs });
    expect(n.leaseUs).toBe(0);
    n.get(ref(1), { kind: 'HB_ACK', to: ref(0), seq, grant: true, leaseUs });
    expect(n.leaseUs).toBe(requestedAtUs + leaseUs);
  });

  test('a removed node loses its lease and starts a new incarnation (L-7)', () => {
    const n = member();
    n.get(ref(1), { kind: 'DECIDE', view: without(0) });
    expect(n.leaseUs).toBe(0);
    expect(n.reborn).toBe(1);
    expect(n.state.lease.stopped).toBe(true);
    expect(n.views.at(-1)).toEqual(without(0));
  });

  test('a node that was added and removed without learning of it also starts a new incarnation', () => {
    const n = new IsolatedNode({}, 3, [record()]);
    const shadow = nextView(one, [ref(1), ref(2)], [ref(0, 3)]);
    n.get(ref(1), { kind: 'DECIDE', view: nextView(shadow, [ref(1), ref(2)]) });
    expect(n.reborn).toBe(1);
    const waits = new IsolatedNode({}, 4, [record()]);
    waits.get(ref(1), { kind: 'DECIDE', view: without(0) });
    expect(waits.reborn).toBe(0);
  });

  test('RELINQUISH ends the grants to that incarnation and the wait for them', () => {
    const n = member();
    n.get(ref(1), acceptWithout(2));
    n.get(ref(2), { kind: 'RELINQUISH' });
    expect(n.last('ACCEPTED')).toBeDefined();
    const stays = member();
    stays.get(ref(2), { kind: 'RELINQUISH' });
    stays.hear(ref(2));
    expect(stays.last('HB_ACK')).toMatchObject({ grant: false });
    stays.get(ref(5), { kind: 'RELINQUISH' });
    expect(stays.state.grants.holds.has('5.1')).toBe(false);
  });
});
