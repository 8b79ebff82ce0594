/**
 * A story as frames, one for each step that a watcher can see: how the nodes stand after it, what is under way, and
 * what happened. Made of the events that all traces share, so that simulated, scripted and explored steps look alike.
 */
import type { NodeName } from '../../base/operation.ts';
import type { ShownEvent } from '../../base/trace-event.ts';
import type { Protocol } from '../protocols/protocol.ts';

/** A message, from the frame in which it left to the one that ended it. */
export interface Flight {
  readonly id: string;
  readonly from: NodeName;
  readonly to: NodeName;
  readonly kind: string;
  /** What it says behind its kind. */
  readonly text: string;
  /** Frame in which it was sent. */
  readonly sent: number;
  /** Frame in which it arrived or was lost; undefined: it is still under way. */
  ended: number | undefined;
  lost: boolean;
}

export interface NodeView {
  readonly name: NodeName;
  readonly up: boolean;
  /** What the node holds, as scripts print it: keys, entries of its log, its role. */
  readonly lines: ReadonlyMap<string, string>;
  /** State of the first key in the protocol's letters, its value and timestamp; absent: it has none. */
  readonly key?: {
    readonly state: string;
    readonly ts: string;
    readonly value: string | undefined;
  };
  /** What it is among the others, and in which view. */
  readonly role?: string;
  /** What clients asked of it last, and were told. */
  readonly client?: { readonly asked: string; readonly told: string | undefined };
}

export interface Frame {
  /** True time, µs; of a scripted story the number of the step. */
  readonly at: number;
  readonly events: readonly ShownEvent[];
  readonly nodes: readonly NodeView[];
  readonly flights: readonly Flight[];
  /** Links that carry nothing: `n1 n2`. */
  readonly cuts: ReadonlySet<string>;
}

/** Takes events as they happen; `frame()` closes a step. */
export class Frames {
  readonly all: Frame[] = [];
  readonly cuts = new Set<string>();
  readonly #quiet: { readonly timers: readonly string[]; readonly messages: readonly string[] };
  readonly #nodes = new Map<NodeName, NodeView>();
  readonly #flights = new Map<string, Flight>();
  #events: ShownEvent[] = [];

  constructor({ script }: Pick<Protocol, 'script'>) {
    this.#quiet = { timers: script.quietTimers, messages: script.quietMessages };
  }

  /** Did anything happen since the last frame that somebody can see? */
  get busy(): boolean {
    return this.#events.length > 0;
  }

  /** Did more happen than changes of state? */
  get hasActed(): boolean {
    return this.#events.some(({ type }) => type !== 'state' && type !== 'log');
  }

  /** Heartbeats and the like are passed over. */
  take(event: ShownEvent): void {
    if ('kind' in event && 'id' in event && this.#quiet.messages.includes(event.kind)) return;
    if (event.type === 'timer' && this.#quiet.timers.includes(event.timer)) return;
    this.#events.push(event);
    this.#fly(event);
    this.#stand(event);
  }

  /** What a node holds now; undefined: it is down. */
  holds(name: NodeName, lines: ReadonlyMap<string, string> | undefined): void {
    const before = this.#nodes.get(name);
    this.#nodes.set(name, {
      ...before,
      name,
      up: lines !== undefined,
      lines: lines ?? before?.lines ?? new Map(),
    });
  }

  /** What happened so far is no part of the story; how the nodes stand is. */
  forget(): void {
    this.#events = [];
    this.#flights.clear();
  }

  frame(at: number): Frame {
    const nodes = [...this.#nodes.values()];
    const flights = [...this.#flights.values()];
    const frame = { at, events: this.#events, nodes, flights, cuts: new Set(this.cuts) };
    this.all.push(frame);
    this.#events = [];
    for (const { id, ended } of flights) if (ended !== undefined) this.#flights.delete(id);
    return frame;
  }

  #fly(event: ShownEvent): void {
    if (event.type === 'send') {
      const { id, node: from, to, kind, key, ts, text } = event;
      const said = [key, ts, text].filter((word) => word !== undefined).join(' ');
      const sent = this.all.length;
      const flight = { id, from, to, kind, text: said, sent, ended: undefined, lost: false };
      this.#flights.set(id, flight);
    } else if (event.type === 'receive' || event.type === 'drop') {
      const flight = this.#flights.get(event.id);
      if (flight === undefined) return;
      flight.ended = this.all.length;
      flight.lost = event.type === 'drop';
    }
  }

  #stand(event: ShownEvent): void {
    const node = this.#nodes.get(event.node);
    if (node === undefined) return;
    const change = changeOf(event, node);
    if (change !== undefined) this.#nodes.set(event.node, { ...node, ...change });
  }
}

function changeOf(event: ShownEvent, node: NodeView): Partial<NodeView> | undefined {
  switch (event.type) {
    case 'state':
      return { key: { state: event.to, ts: event.ts, value: event.value } };
    case 'role':
      return { role: event.text };
    case 'view':
      return { role: `view ${event.epoch}` };
    case 'request':
      return { client: { asked: event.text, told: undefined } };
    case 'reply':
      return { client: { asked: node.client?.asked ?? '', told: event.text } };
    default:
      return undefined;
  }
}
