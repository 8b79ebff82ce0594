import { TIMING, IsolatedNode, receivers, ref } from './isolated-node.case.ts';
import { describe, expect, test } from 'vitest';
import { nextView } from '../next-view.ts';
import { HOLD_TIMER } from './agreement.ts';
import { holdUs } from './lease.ts';
import { ballot, member, one, record, without, zero } from './member.case.ts';

const { leaseUs, suspectUs, heartbeatUs, stepUs } = TIMING;

describe('proposer', () => {
  /** Runs heartbeats on all other nodes until `id` is suspected. */
  function silence(n: IsolatedNode, id: number): void {
    for (let us = 0; us <= suspectUs; us += heartbeatUs) {
      for (const other of [1, 2]) if (other !== id) n.hear(ref(other), { hears: [0, 3 - id] });
      n.beat();
    }
  }

  test('removes a silent member through phase 1, phase 2 and DECIDE', () => {
    const n = member();
    n.nowUs += 1;
    silence(n, 2);
    const { slot, ballot: mine } = n.last('PREPARE')!;
    expect([slot, mine]).toEqual([2, ballot(1, 0)]);
    n.sync();
    n.get(ref(1), { kind: 'PROMISE', slot, ballot: mine, accepted: null });
    const view = { ...without(2), lastEpoch: { 2: 1 } };
    expect(n.last('ACCEPT')?.view).toEqual(view);
    n.nowUs += holdUs(leaseUs);
    n.fire(HOLD_TIMER);
    n.sync();
    const sent = n.get(ref(1), { kind: 'ACCEPTED', slot, ballot: mine });
    expect(receivers(sent, 'DECIDE')).toEqual([1, 2]);
    expect(n.state.chosen).toEqual(view);
    expect(n.views.at(-1)).toEqual(view);
    expect(n.records.at(-1)).toMatchObject({ chosen: view, accepted: null });
  });

  test('retransmits to unresponsive acceptors on every heartbeat', () => {
    const n = member();
    silence(n, 2);
    n.sync();
    n.hear(ref(1), { hears: [0, 1] });
    expect(receivers(n.beat(), 'PREPARE')).toEqual([1, 2]);
  });

  test('proposes a value found in phase 1 instead of its own', () => {
    const n = member();
    silence(n, 2);
    const { slot, ballot: mine } = n.last('PREPARE')!;
    const found = nextView(one, one.full, [ref(7)]);
    n.get(ref(1), {
      kind: 'PROMISE',
      slot,
      ballot: mine,
      accepted: { ballot: ballot(1, 1), value: found },
    });
    n.sync();
    expect(n.last('ACCEPT')?.view).toEqual(found);
  });

  test('chooses the view after phase 1, so a member that recovers in time is kept', () => {
    const n = member();
    silence(n, 2);
    const { slot, ballot: mine } = n.last('PREPARE')!;
    n.hear(ref(1));
    n.hear(ref(2));
    n.sync();
    n.get(ref(1), { kind: 'PROMISE', slot, ballot: mine, accepted: null });
    expect(n.last('ACCEPT')).toBeUndefined();
    expect(n.state.proposal).toBeNull();
  });

  test('backs off after a higher ballot, and sends DECIDE to an acceptor that is behind', () => {
    const n = member();
    silence(n, 2);
    const { slot, ballot: mine } = n.last('PREPARE')!;
    const nack = { kind: 'NACK', slot, ballot: mine } as const;
    n.get(ref(2), { ...nack, why: 'behind', promised: zero });
    expect(n.last('DECIDE')?.view).toEqual(one);
    n.get(ref(1), { ...nack, ballot: ballot(7), why: 'ballot', promised: ballot(8) });
    expect(n.state.proposal).not.toBeNull();
    n.get(ref(1), { ...nack, why: 'ballot', promised: ballot(8) });
    expect(n.state.proposal).toBeNull();
    n.hear(ref(1), { hears: [0, 1] });
    n.beat(1);
    expect(n.last('PREPARE')).toBeUndefined();
    n.nowUs += 2 * stepUs;
    n.hear(ref(1), { hears: [0, 1] });
    n.beat(1);
    expect(n.last('PREPARE')?.ballot).toEqual(ballot(9, 0));
    n.get(ref(1), { ...nack, why: 'ballot', promised: ballot(99) });
    expect(n.state.proposal).not.toBeNull();
  });

  test('ignores responses to an abandoned proposal', () => {
    const n = member();
    expect(n.get(ref(1), { kind: 'PROMISE', slot: 2, ballot: ballot(1), accepted: null })).toEqual(
      [],
    );
    expect(n.get(ref(1), { kind: 'ACCEPTED', slot: 2, ballot: ballot(1) })).toEqual([]);
    expect(n.get(ref(1), { kind: 'HOLD', slot: 2, ballot: ballot(1), leftUs: 1 })).toEqual([]);
  });

  test('lets lower ids propose first, and waits while another proposal is held', () => {
    const n = new IsolatedNode({ self: 1 });
    n.get(ref(0), { kind: 'DECIDE', view: one });
    n.sync();
    n.hear(ref(2));
    const turns: number[] = [];
    const from = n.nowUs;
    for (let i = 0; i < 20; i++) {
      n.hear(ref(0), { hears: [0, 1] });
      if (receivers(n.beat(), 'PREPARE').length > 0 && turns.length === 0)
        turns.push(n.nowUs - from);
    }
    expect(turns[0]).toBeGreaterThanOrEqual(stepUs);
    const deferring = new IsolatedNode({ self: 1 });
    deferring.get(ref(0), { kind: 'DECIDE', view: one });
    deferring.sync();
    deferring.hear(ref(2));
    deferring.get(ref(0), { kind: 'ACCEPT', slot: 2, ballot: ballot(1, 0), view: without(2) });
    for (let i = 0; i < 40; i++) {
      deferring.hear(ref(0), { hears: [0, 1] });
      expect(receivers(deferring.beat(), 'PREPARE')).toEqual([]);
    }
  });

  test('completes an accepted but undecided view even if it wants no change', () => {
    const accepted = { ballot: ballot(3), value: nextView(one, one.full, [ref(5)]) };
    const n = new IsolatedNode({}, 2, [record({ promised: ballot(3), accepted })]);
    expect(n.last('PREPARE')).toBeUndefined();
    for (const id of [1, 2]) n.hear(ref(id));
    // A member that has restarted lets all others propose first.
    expect(receivers(n.beat(stepUs), 'PREPARE')).toEqual([]);
    n.beat(3 * stepUs);
    expect(n.last('PREPARE')?.ballot).toEqual(ballot(4, 0, 2));
  });

  test("abandons its own proposal when the view's members have crashed", () => {
    const n = member();
    silence(n, 2);
    const { slot, ballot: mine } = n.last('PREPARE')!;
    n.get(ref(1), { kind: 'PROMISE', slot, ballot: mine, accepted: null });
    n.sync();
    expect(n.state.proposal).toMatchObject({ phase: 'accept', found: false });
    n.state.detector.peers.clear();
    n.hear(ref(1, 2), { join: true });
    (n.state.proposal as { value: unknown }).value = nextView(one, [ref(1)]);
    n.beat();
    expect(n.state.proposal).toBeNull();
    expect(n.state.defeats).toBe(1);
  });

  test('suspects no peer because of its own pause', () => {
    const n = member();
    n.beat(10 * suspectUs);
    expect(n.last('HB')?.hears).toEqual([0, 1, 2]);
    expect(n.last('PREPARE')).toBeUndefined();
  });
});
