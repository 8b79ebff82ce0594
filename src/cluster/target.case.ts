/**
 * The conformance suite that every `System` must pass. A runtime's test file calls `conforms` with a function that
 * starts three nodes, and lists the tests to skip with a reason.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { NodeName, NodeStatus, Op, Outcome } from '../base/operation.ts';
import { FAULT_KINDS, type Injection, type FaultReport, type Link } from '../nemesis/fault.ts';
import type { Session, System, SystemEvent } from './system.ts';

/** A system that was started for the suite. */
export interface SystemUnderTest {
  readonly system: System;
  /** Crashes a node without the system's knowledge. */
  crash(node: NodeName): Promise<void>;
  /** Returns the processes, directories and namespaces that remain after `stop`. */
  leftovers(): Promise<readonly string[]>;
}

export interface Conformance {
  readonly name: string;
  /** Starts three nodes, n1 to n3, that store registers. Its clients must time out after `CLIENT_TIMEOUT_MS`. */
  open(): Promise<SystemUnderTest>;
  /** The tests that this system cannot pass, each with the reason. */
  readonly skips: readonly { readonly test: TestName; readonly why: string }[];
  /** The reason why this machine cannot run the suite, if any. */
  readonly unavailable?: string | undefined;
}

/** The client timeout that `open` must configure. It exceeds the replicas' own deadline of 1 s. */
export const CLIENT_TIMEOUT_MS = 1_500;

export const TESTS = [
  'keeps time monotonic and fires timers neither early nor after cancellation',
  'connects a session and runs operations',
  'reports a rejection as a failure with the observed value',
  'never calls done before submit returns',
  'allows one operation in flight per session',
  'fails operations on a closed session definitely',
  'reports the status of a node',
  'blocks writes across a partition until it is healed',
  'leaves an operation on a paused node indeterminate and then reconnects',
  're-establishes a lost connection',
  'counts lost, duplicated, delayed and reordered messages',
  'counts the effects of link delays and rate limits',
  'counts lost packets',
  'rejects healing a fault that is not active',
  'reports an unsupported fault instead of ignoring it',
  'does not report a kill as a crash, and restarts the node on heal',
  'loses no write that was acknowledged before or during a kill',
  'loses no write while a member leaves and rejoins',
  'loses no write while a new member joins and leaves',
  'reports an unexpected exit with the last log lines',
  'resolves run after finish',
  'leaves nothing behind on stop, which is idempotent',
] as const;
export type TestName = (typeof TESTS)[number];

const NODES = ['n1', 'n2', 'n3'];
const MS = 1e6;

/** Registers the suite with vitest. It is one long function because all tests share a single running system. */
export function conforms({ name, open, skips, unavailable }: Conformance): void {
  const skipNote = unavailable === undefined ? '' : ` (skipped: ${unavailable})`;
  describe.skipIf(unavailable !== undefined)(`${name} conforms${skipNote}`, () => {
    let subject: SystemUnderTest;
    let system: System;
    let key = 0;
    const events: SystemEvent[] = [];
    const reasons = new Map<string, string>(
      skips.map(({ test: skipped, why: skipNote }) => [skipped, skipNote]),
    );
    /** Defines one of the listed tests. A skipped test has the reason in its title. */
    const check = (title: TestName, body: () => Promise<void>): void => {
      const reason = reasons.get(title);
      const suffix = reason === undefined ? '' : ` (skipped: ${reason})`;
      test.skipIf(reason !== undefined)(`${title}${suffix}`, body);
    };

    beforeAll(async () => {
      subject = await open();
      system = subject.system;
      system.onEvent((event) => events.push(event));
    });
    afterAll(() => system.stop());

    const fresh = (f: string, value: Op['value'] = null): Op => ({ f, key: ++key, value });
    const wait = (ms: number): Promise<void> =>
      new Promise((done) => void system.at(system.nowNs() + ms * MS, done));
    const up = (session: Session): Promise<void> => new Promise((done) => session.onUp(done));
    const submit = (session: Session, op: Op): Promise<Outcome> =>
      new Promise((done) => session.submit(op, done));
    const inject = (given: Partial<Injection> & Pick<Injection, 'kind'>): Promise<FaultReport> =>
      new Promise((done) => system.inject({ ...NO_FAULT, ...given }, done));
    const undo = (id: number): Promise<FaultReport> => new Promise((done) => system.undo(id, done));
    const status = (node: NodeName): Promise<NodeStatus | undefined> =>
      new Promise((done) => system.status(node, done));

    /** Repeats the request, because on a busy machine a live node may exceed the short timeout of a single one. */
    async function awaitStatus(node: NodeName): Promise<NodeStatus> {
      for (let attempt = 0; attempt < 30; attempt++) {
        const found = await status(node);
        if (found !== undefined) return found;
      }
      return expect.fail(`${node} reports no status`);
    }

    /** Runs `work` with a connected session on `node`. */
    async function withSession<T>(node: NodeName, work: (s: Session) => Promise<T>): Promise<T> {
      const session = system.session(node);
      try {
        await up(session);
        return await work(session);
      } finally {
        session.close();
      }
    }

    /** Retries a write until it is acknowledged, since links need a moment to recover from a fault. */
    async function serves(node: NodeName): Promise<void> {
      for (let attempt = 0; attempt < 100; attempt++) {
        const outcome = await withSession(node, (session) => submit(session, fresh('write', 1)));
        if (outcome.type === 'ok') return;
        await wait(100);
      }
      expect.fail(`${node} is not serving`);
    }

    /** Writes fresh keys on the nodes while `work` runs, and returns the acknowledged writes. */
    async function acknowledged(
      nodes: readonly NodeName[],
      work: () => Promise<void>,
    ): Promise<Op[]> {
      const kept: Op[] = [];
      let over = false;
      const writers = nodes.map((node) =>
        withSession(node, async (session) => {
          // On a busy machine, `work` may end before any write has been acknowledged.
          while (!over || kept.length === 0) {
            const op = fresh('write', kept.length);
            const { type } = await submit(session, op);
            if (type === 'ok') kept.push(op);
            // The writes are throttled because each is read back on every node.
            if (type === 'ok') await wait(10);
            else await Promise.race([up(session), wait(100)]);
          }
        }),
      );
      await work();
      over = true;
      await Promise.all(writers);
      return kept;
    }

    /** Asserts that every node returns the acknowledged writes. */
    async function expectDurable(writes: readonly Op[]): Promise<void> {
      expect(writes.length).toBeGreaterThan(0);
      for (const node of NODES) {
        await serves(node);
        await withSession(node, async (session) => {
          for (const { key, value } of writes) {
            const read = await submit(session, { f: 'read', key, value: null });
            expect({ node, key, ...read }).toEqual({ node, key, type: 'ok', value });
          }
        });
      }
    }

    /** Changes the membership while all nodes take writes, and returns the fault's reports. */
    async function memberChange(id: number, shape: string, nodes: readonly NodeName[]) {
      let during: Op[] = [];
      let first: FaultReport | undefined;
      let last: FaultReport | undefined;
      const all = await acknowledged(NODES, async () => {
        first = await inject({ id, kind: 'member', shape, nodes });
        expect(first.error).toBeUndefined();
        const others = NODES.filter((node) => !nodes.includes(node));
        during = await acknowledged(others, () => wait(300));
        last = await undo(id);
        expect(last.error).toBeUndefined();
      });
      expect(during.length).toBeGreaterThan(0);
      await expectDurable(all);
      return { first, last };
    }

    /** Injects a fault, writes on all nodes for a while, heals it and returns the final report. */
    async function writeUnderFault(
      fault: Partial<Injection> & Pick<Injection, 'kind'>,
      value: Op['value'] = 1,
    ): Promise<FaultReport> {
      const first = await inject(fault);
      expect(first.error).toBeUndefined();
      const until = system.nowNs() + 400 * MS;
      await Promise.all(
        NODES.map((node) =>
          withSession(node, async (session) => {
            do await submit(session, fresh('write', value));
            while (system.nowNs() < until);
          }),
        ),
      );
      const last = await undo(first.id);
      expect(last.error).toBeUndefined();
      expect(last.id).toBe(first.id);
      for (const [counter, count] of Object.entries(first.counters))
        expect(last.counters[counter]).toBeGreaterThanOrEqual(count);
      return last;
    }

    check(
      'keeps time monotonic and fires timers neither early nor after cancellation',
      async () => {
        const times = Array.from({ length: 100 }, () => system.nowNs());
        expect(times).toEqual(times.toSorted((a, b) => a - b));
        let never = true;
        const cancel = system.at(system.nowNs() + 5 * MS, () => (never = false));
        cancel();
        const due = system.nowNs() + 20 * MS;
        await new Promise<void>((done) => void system.at(due, done));
        expect(system.nowNs()).toBeGreaterThanOrEqual(due);
        await new Promise<void>((done) => void system.at(0, done));
        expect(never).toBe(true);
      },
    );

    check('connects a session and runs operations', async () => {
      expect(system.nodes).toEqual(NODES);
      for (const node of NODES) {
        await withSession(node, async (session) => {
          const op = fresh('write', 7);
          expect(await submit(session, op)).toEqual({ type: 'ok', value: 7 });
          const read = await submit(session, { ...op, f: 'read', value: null });
          expect(read).toEqual({ type: 'ok', value: 7 });
        });
      }
    });

    check('reports a rejection as a failure with the observed value', async () => {
      await withSession('n1', async (session) => {
        const op = fresh('write', 1);
        await submit(session, op);
        const cas = await submit(session, { ...op, f: 'cas', value: [2, 3] });
        expect(cas).toEqual({ type: 'fail', error: 'mismatch', observed: 1 });
        const absent = await submit(session, fresh('cas', [4, 5]));
        expect(absent).toEqual({ type: 'fail', error: 'mismatch', observed: null });
        expect(await submit(session, { ...op, f: 'cas', value: [1, 3] })).toEqual({
          type: 'ok',
          value: [1, 3],
        });
      });
    });

    check('never calls done before submit returns', async () => {
      const closed = system.session('n1');
      closed.close();
      const open = system.session('n1');
      await up(open);
      for (const session of [closed, open]) {
        let returned = false;
        const reported = new Promise<boolean>((done) =>
          session.submit(fresh('read'), () => done(returned)),
        );
        returned = true;
        expect(await reported).toBe(true);
      }
      open.close();
    });

    check('allows one operation in flight per session', async () => {
      await withSession('n1', async (session) => {
        const first = submit(session, fresh('write', 1));
        expect(() => session.submit(fresh('read'), () => {})).toThrow(/one operation/);
        expect((await first).type).toBe('ok');
      });
    });

    check('fails operations on a closed session definitely', async () => {
      const session = system.session('n2');
      await up(session);
      session.close();
      expect(await submit(session, fresh('write', 1))).toEqual({
        type: 'fail',
        error: 'not connected',
      });
    });

    check('reports the status of a node', async () => {
      const described = await Promise.all(NODES.map(awaitStatus));
      expect(described.map((each) => each.id)).toEqual([0, 1, 2]);
      expect(described.map((each) => each.state)).toEqual(['serving', 'serving', 'serving']);
    });

    check('blocks writes across a partition until it is healed', async () => {
      const links = both([
        ['n1', 'n2'],
        ['n1', 'n3'],
      ]);
      const first = await inject({ id: 11, kind: 'partition', shape: 'one', links });
      expect(first).toMatchObject({ id: 11, links });
      expect(first.error).toBeUndefined();
      const cut = await withSession('n1', (session) => submit(session, fresh('write', 1)));
      expect(cut.type).toBe('info');
      const last = await undo(11);
      expect(last).toMatchObject({ id: 11, bitten: true, links });
      await serves('n1');
      await serves('n2');
    });

    check('leaves an operation on a paused node indeterminate and then reconnects', async () => {
      const session = system.session('n2');
      await up(session);
      let ups = 0;
      session.onUp(() => ups++);
      expect(ups).toBe(1);
      const other = system.session('n2');
      await up(other);
      const first = await inject({ id: 12, kind: 'pause', shape: 'one', nodes: ['n2'] });
      expect(first).toMatchObject({ bitten: true, nodes: ['n2'] });
      const startedAt = system.nowNs();
      expect(await submit(session, fresh('write', 1))).toEqual({ type: 'info', error: 'timeout' });
      expect(system.nowNs() - startedAt).toBeGreaterThanOrEqual((CLIENT_TIMEOUT_MS - 1) * MS);
      expect(await status('n2')).toBeUndefined();
      expect(await submit(other, fresh('read'))).toEqual({ type: 'fail', error: 'timeout' });
      other.close();
      const last = await undo(12);
      expect(last.bitten).toBe(true);
      expect(last.counters['stoppedMs']).toBeGreaterThan(CLIENT_TIMEOUT_MS);
      for (let waited = 0; ups < 2 && waited < 200; waited++) await wait(100);
      expect(ups).toBeGreaterThanOrEqual(2);
      session.close();
      await serves('n2');
    });

    check('re-establishes a lost connection', async () => {
      const links = both([['n1', 'n2']]);
      const report = await inject({ id: 13, kind: 'disconnect', shape: 'links', links });
      expect(report).toMatchObject({ id: 13, bitten: true });
      expect(report.counters['connectionsReset']).toBeGreaterThan(0);
      expect(report.counters).not.toHaveProperty('socketsAborted');
      await undo(13);
      await serves('n1');
    });

    check('counts lost, duplicated, delayed and reordered messages', async () => {
      const links = both(ALL_PAIRS);
      const params = { percent: 40, delayMs: 10, jitterMs: 10 };
      for (const [shape, counter] of MESSAGES) {
        const report = await writeUnderFault({ id: 14, kind: 'messages', shape, links, params });
        expect(report.counters[counter], shape).toBeGreaterThan(0);
        expect(report.bitten).toBe(true);
        await serves('n1');
      }
    });

    check('counts the effects of link delays and rate limits', async () => {
      const links = both(ALL_PAIRS);
      // The value exceeds the burst of a rate-limited link, so even a few writes are throttled.
      const big = 'x'.repeat(5_000);
      for (const [shape, params, value] of [
        ['delay', { delayMs: 20, jitterMs: 5 }, 1],
        ['rate', { kbit: 512 }, big],
      ] as const) {
        const report = await writeUnderFault({ id: 15, kind: 'link', shape, links, params }, value);
        expect(report.bitten, shape).toBe(true);
        await serves('n1');
      }
    });

    check('counts lost packets', async () => {
      const links = both(ALL_PAIRS);
      for (const [shape, params] of [
        ['steady', { percent: 20 }],
        ['burst', { percent: 20, burst: 4 }],
      ] as const) {
        const report = await writeUnderFault({ id: 16, kind: 'loss', shape, links, params });
        expect(report.counters['packets'], shape).toBeGreaterThan(0);
        expect(report.bitten).toBe(true);
        await serves('n1');
      }
    });

    check('rejects healing a fault that is not active', async () => {
      const report = await undo(999);
      expect(report).toMatchObject({ id: 999, bitten: false });
      expect(report.error).toMatch(/999/);
    });

    check('reports an unsupported fault instead of ignoring it', async () => {
      const unable = Object.entries(system.capabilities).filter(
        ([, supported]) => supported !== true,
      );
      for (const [, skipNote] of unable) expect(skipNote).toMatch(/\w+ \w+/);
      const links = both(ALL_PAIRS);
      const kinds = FAULT_KINDS.filter((kind) => system.capabilities[kind] !== true);
      const requests = [
        ...kinds.map((kind) => [kind, 'one'] as const),
        ['member', 'dance'] as const,
      ];
      for (const [kind, shape] of requests) {
        const report = await inject({ id: 17, kind, shape, nodes: ['n1'], links });
        expect(report, kind).toMatchObject({
          bitten: false,
          error: expect.stringMatching(/\w+ \w+/),
        });
      }
    });

    check('does not report a kill as a crash, and restarts the node on heal', async () => {
      events.length = 0;
      const report = await inject({ id: 18, kind: 'kill', shape: 'one', nodes: ['n3'] });
      expect(report).toMatchObject({ bitten: true, nodes: ['n3'] });
      expect(await status('n3')).toBeUndefined();
      const last = await undo(18);
      expect(last).toMatchObject({ bitten: true, counters: { killed: 1, restarted: 1 } });
      expect((await awaitStatus('n3')).id).toBe(2);
      expect(events.filter(({ type }) => type === 'exit')).toEqual([]);
    });

    check('loses no write that was acknowledged before or during a kill', async () => {
      await serves('n3');
      let during: Op[] = [];
      const all = await acknowledged(NODES, async () => {
        await wait(200);
        const report = await inject({ id: 19, kind: 'kill', shape: 'one', nodes: ['n3'] });
        expect(report).toMatchObject({ bitten: true, nodes: ['n3'] });
        during = await acknowledged(['n1', 'n2'], () => serves('n1'));
        const last = await undo(19);
        expect(last).toMatchObject({ counters: { restarted: 1 } });
        await serves('n3');
      });
      await expectDurable([...during, ...all]);
    });

    check('loses no write while a member leaves and rejoins', async () => {
      const { first, last } = await memberChange(20, 'leave', ['n2']);
      expect(first).toMatchObject({ bitten: true, nodes: ['n2'], counters: { left: 1 } });
      expect(last).toMatchObject({ bitten: true, counters: { returned: 1 } });
      expect((await awaitStatus('n2')).state).toBe('serving');
    });

    check('loses no write while a new member joins and leaves', async () => {
      const { first, last } = await memberChange(21, 'join', []);
      expect(first).toMatchObject({ bitten: true, nodes: ['n4'], counters: { joined: 1 } });
      const { epochBefore, epochAfter } = first?.counters ?? {};
      expect(epochAfter).toBeGreaterThan(epochBefore as number);
      expect(last).toMatchObject({ bitten: true, counters: { dismissed: 1 } });
      expect(system.nodes).toEqual(NODES);
    });

    check('reports an unexpected exit with the last log lines', async () => {
      events.length = 0;
      await subject.crash('n2');
      for (let waited = 0; events.length === 0 && waited < 1000; waited++) await wait(20);
      expect(events).toHaveLength(1);
      expect(events[0]).toMatchObject({ type: 'exit', node: 'n2', signal: 'SIGKILL' });
      const [exit] = events;
      if (exit?.type === 'exit') expect(exit.log.length).toBeGreaterThan(0);
    });

    check('resolves run after finish', async () => {
      let ended = false;
      const run = system.run().then(() => (ended = true));
      await wait(5);
      expect(ended).toBe(false);
      system.finish();
      await run;
    });

    check('leaves nothing behind on stop, which is idempotent', async () => {
      expect(await subject.leftovers()).not.toEqual([]);
      const [first, second] = await Promise.all([system.stop(), system.stop()]);
      expect(first).toEqual({ left: [] });
      expect(second).toEqual(first);
      expect(await system.stop()).toEqual(first);
      expect(await subject.leftovers()).toEqual([]);
    });
  });
}

const NO_FAULT: Omit<Injection, 'kind'> = {
  id: 1,
  shape: '',
  atNs: 0,
  forNs: 0,
  nodes: [],
  links: [],
  params: {},
};

const ALL_PAIRS: readonly Link[] = [
  ['n1', 'n2'],
  ['n1', 'n3'],
  ['n2', 'n3'],
];

const MESSAGES = [
  ['lose', 'messagesLost'],
  ['repeat', 'messagesRepeated'],
  ['delay', 'messagesDelayed'],
  ['reorder', 'messagesReordered'],
] as const;

/** Returns each pair in both directions. */
function both(pairs: readonly Link[]): Link[] {
  return pairs.flatMap(([a, b]): Link[] => [
    [a, b],
    [b, a],
  ]);
}
