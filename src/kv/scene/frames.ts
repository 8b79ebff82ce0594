/**
 * Splits a run into frames, one per visible step, each with the state of the nodes, the messages in flight and the
 * events. Frames are built from the common trace events, so simulated, scripted and explored steps look alike.
 */
import type { NodeName } from '../../base/operation.ts';
import type { ShownEvent } from '../../base/trace-event.ts';
import type { Protocol } from '../protocols/protocol.ts';

/** A message, from the frame in which it was sent to the one in which it was delivered or lost. */
export interface Flight {
  readonly id: string;
  readonly from: NodeName;
  readonly to: NodeName;
  readonly kind: string;
  /** The message's description, without its kind. */
  readonly text: string;
  /** The index of the playback frame in which the message was sent. */
  readonly sent: number;
  /** The index of the playback frame in which the message was delivered or lost, or undefined while it is in flight. */
  ended: number | undefined;
  lost: boolean;
}

export interface NodeView {
  readonly name: NodeName;
  readonly up: boolean;
  /** The node's keys, log entries and role, as script transcripts print them. */
  readonly lines: ReadonlyMap<string, string>;
  /** The protocol state, timestamp and value of the first key, if the node has one. */
  readonly key?: {
    readonly state: string;
    readonly ts: string;
    readonly value: string | undefined;
  };
  /** The node's role or current view. */
  readonly role?: string;
  /** The last client request to this node, and its response. */
  readonly client?: { readonly request: string; readonly response: string | undefined };
}

export interface Frame {
  /** The true time in µs, or the step number for a scripted trace. */
  readonly at: number;
  readonly events: readonly ShownEvent[];
  readonly nodes: readonly NodeView[];
  readonly flights: readonly Flight[];
  /** The links that are cut, written as `n1 n2`. */
  readonly cuts: ReadonlySet<string>;
}

/** Groups trace events into playback frames. Each call to `frame()` ends the current step. */
export class Frames {
  readonly all: Frame[] = [];
  readonly cuts = new Set<string>();
  readonly #quiet: { readonly timers: readonly string[]; readonly messages: readonly string[] };
  readonly #nodes = new Map<NodeName, NodeView>();
  readonly #flights = new Map<string, Flight>();
  #events: ShownEvent[] = [];
  #hasActed = false;

  constructor({ script }: Pick<Protocol, 'script'>) {
    this.#quiet = { timers: script.quietTimers, messages: script.quietMessages };
  }

  /** Whether anything visible has happened since the last frame. */
  get hasEvents(): boolean {
    return this.#events.length > 0;
  }

  /** Whether anything other than state changes has happened since the last frame. */
  get hasActed(): boolean {
    return this.#hasActed;
  }

  /** Adds an event, unless it is background traffic such as a heartbeat. */
  take(event: ShownEvent): void {
    if (this.#isQuiet(event)) return;
    this.#hasActed ||= isAction(event);
    this.#add(event);
  }

  /**
   * Adds an effect that has waited for the disk, without making a step of it. A message joins the last frame, because the next one may
   * already deliver it. Returns whether the effect is an action.
   */
  takeReleased(event: ShownEvent): boolean {
    if (this.#isQuiet(event)) return false;
    const last = this.all.at(-1);
    if (event.type !== 'send' || last === undefined) this.#add(event);
    else {
      const flights = [...last.flights, this.#startFlight(event, this.all.length - 1)];
      this.all[this.all.length - 1] = { ...last, events: [...last.events, event], flights };
    }
    return isAction(event);
  }

  #isQuiet(event: ShownEvent): boolean {
    if (event.type === 'timer') return this.#quiet.timers.includes(event.timer);
    return 'kind' in event && 'id' in event && this.#quiet.messages.includes(event.kind);
  }

  #add(event: ShownEvent): void {
    this.#events.push(event);
    this.#trackMessage(event);
    this.#updateNode(event);
  }

  /** Sets the lines that describe a node's state. Passing undefined marks the node as down. */
  setNodeLines(name: NodeName, lines: ReadonlyMap<string, string> | undefined): void {
    const previousView = this.#nodes.get(name);
    this.#nodes.set(name, {
      ...previousView,
      name,
      up: lines !== undefined,
      lines: lines ?? previousView?.lines ?? new Map(),
    });
  }

  /** Discards the events so far but keeps the state of the nodes and the messages in flight. */
  discardEvents(): void {
    this.#events = [];
    this.#hasActed = false;
    for (const { id, ended } of this.#flights.values())
      if (ended !== undefined) this.#flights.delete(id);
  }

  frame(at: number): Frame {
    const nodes = [...this.#nodes.values()];
    const flights = [...this.#flights.values()];
    const frame = { at, events: this.#events, nodes, flights, cuts: new Set(this.cuts) };
    this.all.push(frame);
    this.discardEvents();
    return frame;
  }

  #startFlight(event: Extract<ShownEvent, { type: 'send' }>, sent: number): Flight {
    const { id, node: from, to, kind, key, ts } = event;
    const text = [key, ts, event.text].filter((word) => word !== undefined).join(' ');
    const flight = { id, from, to, kind, text, sent, ended: undefined, lost: false };
    this.#flights.set(id, flight);
    return flight;
  }

  #trackMessage(event: ShownEvent): void {
    if (event.type === 'send') {
      this.#startFlight(event, this.all.length);
    } else if (event.type === 'receive' || event.type === 'drop') {
      const flight = this.#flights.get(event.id);
      if (flight === undefined) return;
      flight.ended = this.all.length;
      flight.lost = event.type === 'drop';
    }
  }

  #updateNode(event: ShownEvent): void {
    const node = this.#nodes.get(event.node);
    if (node === undefined) return;
    const change = nodeChange(event, node);
    if (change !== undefined) this.#nodes.set(event.node, { ...node, ...change });
  }
}

function isAction({ type }: ShownEvent): boolean {
  return type !== 'state' && type !== 'log';
}

function nodeChange(event: ShownEvent, node: NodeView): Partial<NodeView> | undefined {
  switch (event.type) {
    case 'state':
      return { key: { state: event.to, ts: event.ts, value: event.value } };
    case 'role':
      return { role: event.text };
    case 'view':
      return { role: `view ${event.epoch}` };
    case 'request':
      return { client: { request: event.text, response: undefined } };
    case 'reply':
      return { client: { request: node.client?.request ?? '', response: event.text } };
    default:
      return undefined;
  }
}
