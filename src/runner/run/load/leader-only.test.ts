/** Runs on a system in which only the leader serves, in virtual time. */
import { describe, expect, test } from 'vitest';
import type { Op, Outcome, Value } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import { checkHistory } from '../../../checkers/check.ts';
import type { Session } from '../../../cluster/system.ts';
import { type Fault, type FaultReport, numberFaults } from '../../../nemesis/fault.ts';
import { buildHandoverSchedule } from '../../../nemesis/schedules/handover-schedule.ts';
import { MapSystem } from '../../clients/map-system.case.ts';
import type { Plan } from '../../plan/plan.ts';
import { countHandovers } from '../faults/conditions/takeover.ts';
import { planOf, runPlan } from '../fixtures/map-plan.case.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const ELECTION_NS = 500e6;
const REFUSAL: Outcome = { type: 'fail', error: 'NOTSERVING not the leader' };

/** A map whose leader is replaced soon after a partition has cut it off. */
class LeaderMap extends MapSystem {
  current: string | undefined = 'n4';
  /** Whether a deposed leader serves reads from its old state while it is cut off. */
  hasStaleReads = false;
  /** Replaces the outcomes of the final reads on a node. */
  finalOutcome: (node: string) => [Outcome, true?] | undefined = () => undefined;
  /** The requests that followers have refused while there was a leader. */
  misdirected = 0;
  awaitReady = async (): Promise<string[]> => [];
  #deposed: { node: string; state: Map<number, Value> } | undefined;

  constructor(seed: number) {
    super({ seed, nodes: NODES.length });
  }

  override inject(fault: Fault, done: (report: FaultReport) => void): void {
    const node = this.current as string;
    const cutOff = fault.nodes as string[];
    if (cutOff.includes(node)) {
      const state = new Map<number, Value>();
      for (let key = 0; key < 200; key++)
        this.peek(node, key, ({ value }) => state.set(key, value));
      this.#deposed = { node, state };
      this.current = undefined;
      this.at(this.nowNs() + ELECTION_NS, () => {
        this.current = NODES.find((each) => !cutOff.includes(each));
      });
    } else this.#deposed = undefined;
    super.inject({ ...fault, links: [] }, done);
  }

  override session(node: string): Session {
    const session = super.session(node);
    const submit: Session['submit'] = (op, done) => {
      const [outcome, reconnects] = this.#intercept(node, op) ?? [];
      if (outcome === undefined) session.submit(op, done);
      else this.at(this.nowNs() + 2e6, () => done(outcome, reconnects));
    };
    return { ...session, submit };
  }

  #intercept(node: string, { f, key }: Op): [Outcome, true?] | undefined {
    const replaced = this.finalOutcome(node);
    if (replaced !== undefined || node === this.current) return replaced;
    if (this.current !== undefined) this.misdirected += 1;
    const isStale = this.hasStaleReads && this.#deposed?.node === node && f === 'read';
    return [isStale ? { type: 'ok', value: this.#deposed?.state.get(key) ?? null } : REFUSAL];
  }
}

function plan(seed: number, clients: Partial<Plan['clients']>, more: Partial<Plan> = {}): Plan {
  const options = {
    replicas: NODES,
    bystanders: [],
    failoverNs: 1e9,
    outlastNs: 0,
    awaitsRead: true,
    delaysLinks: false,
    data: undefined,
    crashAll: undefined,
  };
  const period = { fromNs: 0, toNs: 13e9 };
  return planOf({
    seed,
    nodes: NODES,
    leaderOnly: true,
    ops: 2000,
    faults: numberFaults(
      buildHandoverSchedule(random(seed), period, { ...options, kinds: ['partition'] }).faults,
    ),
    clients: { count: 30, timeoutMs: 1500, pacing: 'handovers', ...clients },
    ...more,
  });
}

const LOADS: [string, Partial<Plan['clients']>][] = [
  ['handovers', {}],
  ['bursts', { pacing: 'bursts' }],
  ['a rate', { pacing: { opsPerSecond: 150 } }],
  ['races', { pacing: { opsPerSecond: 150 }, races: true }],
];

describe.each(LOADS)('with %s', (_, clients) => {
  test.each([1, 2])('the clients follow the leader (seed %i)', async (seed) => {
    const system = new LeaderMap(seed);
    const { record, history } = await runPlan(plan(seed, clients), system);
    expect(checkHistory(history).valid).toBe(true);
    expect(record.notServed).toEqual([]);
    expect(countHandovers(record.faults)).toBeGreaterThan(4);
    // Clients that stayed with their nodes would send four requests to followers for each one to the leader.
    expect(system.misdirected).toBeLessThan(record.tally.outcomes.ok);
    expect(record.tally.okByNode.size).toBeGreaterThan(1);
  });

  test.each([1, 2])('a deposed leader that serves reads is caught (seed %i)', async (seed) => {
    const system = Object.assign(new LeaderMap(seed), { hasStaleReads: true });
    const { history } = await runPlan(plan(seed, clients), system);
    expect(checkHistory(history).valid).toBe(false);
  });
});

test('the load returns to a leader that no node has replaced, once its partition is healed', async () => {
  const system = new LeaderMap(1);
  system.inject = (fault, done) =>
    MapSystem.prototype.inject.call(system, { ...fault, links: [] }, done);
  const { record, history } = await runPlan(plan(1, {}), system);
  const healedNs = record.faults.find(({ nodes }) => nodes.includes('n4'))?.stopNs as number;
  const next = history.events.find(({ type, time }) => type === 'ok' && time > healedNs);
  expect(next?.time).toBeLessThan(healedNs + 200e6);
});

describe('the final reads', () => {
  /** Returns the nodes that fail them if the system is changed when the load has ended. */
  async function findFailing(change: (system: LeaderMap) => void): Promise<string[]> {
    const system = new LeaderMap(1);
    const idle = plan(1, { pacing: 'max' }, { faults: [], ops: Infinity, timeLimitMs: 100 });
    system.at(200e6, () => change(system));
    const { record } = await runPlan(idle, system);
    return [
      ...new Set([...record.notServed, ...record.notRecovered].map(({ node }) => node)),
    ].sort();
  }

  test('need a leader', async () => {
    expect(await findFailing((system) => (system.current = undefined))).toEqual(NODES);
  });

  test('follow a change of leader', async () => {
    const change = (system: LeaderMap) => {
      system.at(315e6, () => (system.current = undefined));
      system.at(2e9, () => (system.current = 'n1'));
    };
    expect(await findFailing(change)).toEqual([]);
  });

  test.each<[Outcome, true?]>([
    [{ type: 'fail', error: 'timeout' }, true],
    [{ type: 'fail', error: 'socket hang up' }, true],
    [{ type: 'fail', error: 'not connected' }],
  ])('need a response from every follower, unlike $error', async (...outcome) => {
    const change = (system: LeaderMap) =>
      (system.finalOutcome = (node) => (node === 'n2' ? outcome : undefined));
    expect(await findFailing(change)).toEqual(['n2']);
  });

  test('do not take the refusal of a node that is not ready for a response', async () => {
    expect(await findFailing((system) => (system.awaitReady = async () => ['n2']))).toEqual(['n2']);
  });
});
