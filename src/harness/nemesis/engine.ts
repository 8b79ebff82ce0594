/**
 * Begins and ends faults on a cluster, real or simulated. A fault with the parameter `survivors` spares nodes, so
 * that at least this many others still hold all data by their own statuses. Reports say what was measured, never what
 * was intended.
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
  /** The fault is being applied. `waiting` has the functions to call when that is over. */
  busy: boolean;
  readonly waiting: (() => void)[];
}

const NOTHING = { links: [], nodes: [], counters: {}, bitten: false } as const;

export class FaultEngine implements Keeper {
  readonly #at: Place;
  readonly #on = new Map<number, On>();
  /**
   * Faults that wait for their turn in `claim`. Two that looked at the same time who holds the data might each count
   * on a node that the other is about to strike.
   */
  readonly #turns: (() => void)[] = [];
  #taken = false;

  constructor(place: Place) {
    this.#at = place;
  }

  /** Never throws: what went wrong is in the report. */
  *inject(asked: Fault): Work<FaultReport> {
    const fault = yield* this.#led(asked);
    if (fault === undefined) return refusal(asked, 'no node says who the leader is');
    if (this.#on.has(fault.id)) return refusal(fault, `fault ${fault.id} is on already`);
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

  /** Never throws. A fault that could not be taken back is still on (`left`): undo it again. */
  *undo(id: number): Work<FaultReport> {
    const on = this.#on.get(id);
    if (on?.busy === true) yield* told<void>((done) => on.waiting.push(() => done()));
    if (on === undefined || this.#on.get(id) !== on)
      return { ...NOTHING, id, error: `no fault ${id} is on` };
    // Removed first: while it ends, this fault must not count as one that keeps its nodes down.
    this.#on.delete(id);
    try {
      yield* on.undo();
      return report(on);
    } catch (error) {
      this.#on.set(id, on);
      const what = `it is still on: ${(error as Error).message}`;
      return { ...report(on), bitten: false, error: what, left: true };
    }
  }

  /** True: a fault that is on keeps the node down. */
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

  /** The fault with `leader` replaced by the present leader; undefined: no node says who leads. */
  *#led(fault: Fault): Work<Fault | undefined> {
    if (fault.nodes !== 'leader') return fault;
    const statuses = (yield* this.#at.statuses()) ?? [];
    const id = mostNamed(statuses.map(({ leader }) => leader));
    return id === undefined ? undefined : withLeader(fault, nodeName(id), this.#at.nodes());
  }
}

/** The fault aimed at this leader. If its kind strikes links, it gets all links of the leader. */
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
