import { TIMING, IsolatedNode, receivers, ref } from './isolated-node.case.ts';
import { describe, expect, test } from 'vitest';
import { Reader, Writer } from '../../../base/bytes.ts';
import { nextView } from '../next-view.ts';
import { acceptWithout, ballot, member, one, record } from './member.case.ts';
import { reliableMembership } from './reliable-membership.ts';

const { suspectUs, heartbeatUs, stepUs, stableUs } = TIMING;

describe('heartbeats', () => {
  test('sends DECIDE to a peer with an older epoch and VIEW_REQ to one with a newer epoch', () => {
    const n = member();
    expect(receivers(n.hear(ref(1), { epoch: 0 }), 'DECIDE')).toEqual([1]);
    expect(receivers(n.hear(ref(1), { epoch: 2 }), 'VIEW_REQ')).toEqual([1]);
  });

  test('ignores heartbeats from an earlier incarnation and grants it nothing', () => {
    const n = member();
    n.hear(ref(2, 2), { join: true });
    expect(n.hear(ref(2))).toEqual([]);
  });

  test('requests a later epoch once on a hint, and reports a completed state transfer', () => {
    const n = member();
    const behind = (epoch: number) =>
      n.hint((m, out) => m.behind(n.state, epoch, ref(2), n.nowUs, out)).length;
    expect([behind(1), behind(3), behind(3), behind(4)]).toEqual([0, 1, 0, 1]);
    n.hint((m, out) => m.caughtUp(n.state, n.nowUs, out));
    n.beat();
    expect(n.last('HB')?.caughtUp).toBe(false);
    const shadow = new IsolatedNode({}, 3, [record()]);
    shadow.get(ref(1), {
      kind: 'DECIDE',
      view: nextView(one, [ref(1), ref(2)], [ref(0, 3)]),
    });
    shadow.hint((m, out) => m.caughtUp(shadow.state, shadow.nowUs, out));
    shadow.beat();
    expect(shadow.last('HB')).toMatchObject({ caughtUp: true, join: false });
  });
});

test('compacts a long log to its last record at boot', () => {
  const many = Array.from({ length: 65 }, (_, i) => record({ promised: ballot(i) }));
  const n = new IsolatedNode({}, 2, many);
  expect(n.records).toEqual([many.at(-1)]);
  expect(new IsolatedNode({}, 2, many.slice(1)).records).toEqual([]);
});

test('ignores client requests and disconnections', () => {
  const n = member();
  const { state, nowUs } = n;
  n.hint((m, out) => {
    const port = { view() {}, lease() {}, lost() {} };
    m.step(state, { kind: 'gone', id: 1 }, nowUs, out, port);
    m.step(state, { kind: 'timer', timer: 'membership unknown' }, nowUs, out, port);
    const command = { f: 'get', key: 'k' } as const;
    m.step(state, { kind: 'request', id: 1, command, deadlineUs: 1 }, nowUs, out, port);
  });
  expect(n.sent).toEqual([]);
});

test('saves and restores its state in the middle of a proposal', () => {
  const n = member({ seed: 5 });
  n.order('leave');
  n.get(ref(1), acceptWithout(0));
  n.get(ref(2), { kind: 'PREPARE', slot: 2, ballot: ballot(4, 2) });
  n.nowUs += suspectUs + 1;
  n.hear(ref(2), { hears: [0, 2] });
  n.nowUs += 10 * stepUs;
  n.hear(ref(2), { hears: [0, 2] });
  n.beat(heartbeatUs);
  n.get(ref(1), acceptWithout(2));
  n.state.wantSinceUs ??= 7;
  n.state.detector.connectedSinceUs.set(9, stableUs);
  const save = (s: typeof n.state): Uint8Array => {
    const w = new Writer();
    reliableMembership.save(s, w);
    return Uint8Array.from(w.view());
  };
  const bytes = save(n.state);
  const loaded = reliableMembership.load(new Reader(bytes), n.state.config);
  expect(loaded).toEqual(n.state);
  expect(save(loaded)).toEqual(bytes);
});
