/**
 * Injects and heals faults on a real or simulated cluster. A fault with the `survivors` parameter spares nodes so that
 * at least that many others still report having all data. Reports contain what was measured, never what was intended.
 */
import { nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { cut } from './draw.ts';
import type { Fault, FaultReport } from './fault.ts';
import { KINDS, shapeOf } from './kinds.ts';
import type { Applied, Keeper, Place } from './place.ts';
import { isDeadly } from './promises.ts';
import { mostNamed, unspared } from './standing.ts';
import { all, now, told, type Work } from './work.ts';

interface On extends Applied {
  readonly fault: Fault;
  /** Whether the fault is still being injected. `waiting` holds the callbacks to run when that finishes. */
  busy: boolean;
  readonly waiting: (() => void)[];
}

const NOTHING = { links: [], nodes: [], counters: {}, bitten: false } as const;

export class FaultEngine implements Keeper {
  readonly #at: Place;
  readonly #on = new Map<number, On>();
  /**
   * The faults that are waiting to enter `claim`. If two checked concurrently which nodes have the data, each might
   * rely on a node that the other is about to kill.
   */
  readonly #turns: (() => void)[] = [];
  #taken = false;

  constructor(place: Place) {
    this.#at = place;
  }

  /** Injects a fault. Errors are returned in the report rather than thrown. */
  *inject(asked: Fault): Work<FaultReport> {
    const fault = yield* this.#led(asked);
    if (fault === undefined) return refusal(asked, 'no node reports a leader');
    if (this.#on.has(fault.id)) return refusal(fault, `fault ${fault.id} is already active`);
    const wanted = fault.nodes as readonly NodeName[];
    const counters: Record<string, number> = {};
    const on: On = {
      ...{ fault, nodes: [], down: [], counters, busy: true, waiting: [] },
      undo: () => now(() => {}),
    };
    this.#on.set(fault.id, on);
    try {
      if (shapeOf(fault)?.inTurn === true) on.nodes = wanted;
      else yield* this.claim(on, wanted);
      if (on.nodes.length < wanted.length) counters['spared'] = wanted.length - on.nodes.length;
      if (on.nodes.length > 0 || wanted.length === 0)
        yield* KINDS[fault.kind].begin(on, this.#at, this);
    } catch (error) {
      on.error = (error as Error).message;
    }
    on.busy = false;
    if (on.error !== undefined) this.#on.delete(fault.id);
    for (const goOn of on.waiting) goOn();
    return report(on);
  }

  /**
   * Heals a fault. It never throws. If healing fails, the report has `left` set, the fault stays active and the call
   * can be retried.
   */
  *undo(id: number): Work<FaultReport> {
    const on = this.#on.get(id);
    if (on?.busy === true) yield* told<void>((done) => on.waiting.push(() => done()));
    if (on === undefined || this.#on.get(id) !== on)
      return { ...NOTHING, id, error: `fault ${id} is not active` };
    // The fault is removed first, so that it no longer counts as keeping its nodes down while it heals.
    this.#on.delete(id);
    try {
      yield* on.undo();
      return report(on);
    } catch (error) {
      this.#on.set(id, on);
      const what = `the fault is still active: ${(error as Error).message}`;
      return { ...report(on), bitten: false, error: what, left: true };
    }
  }

  /** Returns whether an active fault keeps the node down. */
  keepsDown(node: NodeName): boolean {
    return [...this.#on.values()].some(({ down }) => down.includes(node));
  }

  *startAll(nodes: readonly NodeName[]): Work<number> {
    const rest = nodes.filter((node) => !this.keepsDown(node));
    return (yield* all(rest.map((node) => this.#at.start(node)))).filter(Boolean).length;
  }

  *claim(on: Applied, nodes: readonly NodeName[]): Work<readonly NodeName[]> {
    const survivors = on.fault.params['survivors'] ?? 0;
    on.nodes = survivors > 0 ? [] : nodes;
    if (survivors <= 0) return nodes;
    if (this.#taken) yield* told<void>((done) => this.#turns.push(() => done()));
    this.#taken = true;
    try {
      const statuses = yield* this.#at.statuses();
      const deadly = [...this.#on.values()].filter(({ fault }) => isDeadly(fault));
      const doomed = deadly.flatMap((each) => each.nodes);
      on.nodes = statuses === undefined ? nodes : unspared(nodes, survivors, statuses, doomed);
      return on.nodes;
    } finally {
      this.#taken = false;
      this.#turns.shift()?.();
    }
  }

  /** Replaces `leader` in a fault with the current leader. Yields undefined if no node reports one. */
  *#led(fault: Fault): Work<Fault | undefined> {
    if (fault.nodes !== 'leader') return fault;
    const statuses = (yield* this.#at.statuses()) ?? [];
    const id = mostNamed(statuses.map(({ leader }) => leader));
    return id === undefined ? undefined : withLeader(fault, nodeName(id), this.#at.nodes());
  }
}

/** Aims a fault at the given leader. A link fault gets all of the leader's links. */
export function withLeader(fault: Fault, leader: NodeName, nodes: readonly NodeName[]): Fault {
  const others = nodes.filter((name) => name !== leader);
  const ofLinks = KINDS[fault.kind].onLink !== undefined && fault.links.length === 0;
  const links = ofLinks ? cut([leader], others) : fault.links;
  return { ...fault, nodes: [leader], links };
}

export function refusal({ id, links }: Fault, error: string): FaultReport {
  return { ...NOTHING, id, links, error };
}

function report({ fault, nodes, counters, bitten, error }: On): FaultReport {
  const { id, links, kind } = fault;
  const proven = Object.entries(KINDS[kind].proof).some(
    ([name, least]) => (counters[name] ?? 0) >= least,
  );
  const base = { id, links, nodes, counters: { ...counters } };
  if (error !== undefined) return { ...base, bitten: false, error };
  return { ...base, bitten: bitten ?? proven };
}
