/**
 * Converts the events of a simulation into trace events. A message's id is its name in the step list, such as `4>n2`.
 */
import { nodeName } from '../../base/node-name.ts';
import type { Command, NodeId, Outcome, Result } from '../../base/operation.ts';
import type { TraceEvent } from '../../base/trace-event.ts';
import type { Protocol } from '../protocols/protocol.ts';
import type { ProtocolEvent } from '../protocols/machine.ts';
import { describeMessage, Tracer } from '../trace/tracer.ts';
import { formatMessageName } from './step.ts';
import type { ArmedTimer, Envelope, TraceObserver } from './watcher.ts';

export class WorldTrace implements TraceObserver {
  readonly #protocol: Protocol;
  readonly #nowUs: () => number;
  readonly #emit: (event: TraceEvent) => void;
  readonly #recentKeys = new Set<string>();
  readonly #tracers = new Map<NodeId, Tracer>();

  /** Creates the trace. `nowUs` returns the simulated time since the run began, and `emit` receives the events. */
  constructor(protocol: Protocol, nowUs: () => number, emit: (event: TraceEvent) => void) {
    this.#protocol = protocol;
    this.#nowUs = nowUs;
    this.#emit = emit;
  }

  sent(envelope: Envelope): void {
    const id = formatMessageName(envelope);
    this.#getTracer(envelope.from.id).send(this.#nowUs(), envelope.to, envelope.message, id);
  }

  received(envelope: Envelope): void {
    const id = formatMessageName(envelope);
    this.#getTracer(envelope.to).receive(this.#nowUs(), envelope.from.id, envelope.message, id);
  }

  lost(envelope: Envelope): void {
    this.#emit({
      type: 'drop',
      at: this.#nowUs(),
      node: nodeName(envelope.from.id),
      to: nodeName(envelope.to),
      id: formatMessageName(envelope),
      ...describeMessage(this.#protocol, envelope.message),
    });
  }

  requested(node: NodeId, id: number, client: number, command: Command): void {
    this.#getTracer(node).request(this.#nowUs(), id, command, `c${client}`);
  }

  replied(node: NodeId, id: number, result: Result): void {
    this.#getTracer(node).reply(this.#nowUs(), id, result);
  }

  abandoned(node: NodeId, op: number, outcome: Outcome): void {
    const { type } = outcome;
    const text = type === 'ok' ? 'ok' : outcome.error;
    const atUs = this.#nowUs();
    this.#emit({ type: 'reply', at: atUs, node: nodeName(node), op, outcome: type, text });
  }

  timer({ node, timer }: ArmedTimer): void {
    this.#getTracer(node).timer(this.#nowUs(), timer);
  }

  event(node: NodeId, event: ProtocolEvent): void {
    this.#getTracer(node).event(this.#nowUs(), event);
  }

  crashed(node: NodeId): void {
    this.#emit({ type: 'crash', at: this.#nowUs(), node: nodeName(node) });
    // The next incarnation starts with no traced state.
    this.#tracers.delete(node);
  }

  booted(node: NodeId, incarnation: number): void {
    if (incarnation === 1) return;
    this.#emit({ type: 'restart', at: this.#nowUs(), node: nodeName(node), incarnation });
  }

  stepped(node: NodeId, state: unknown): void {
    this.#getTracer(node).end(this.#nowUs(), state);
  }

  released(node: NodeId, state: unknown): void {
    this.stepped(node, state);
  }

  #getTracer(node: NodeId): Tracer {
    return this.#tracers.getOrInsertComputed(
      node,
      () => new Tracer(this.#protocol, nodeName(node), this.#emit, this.#recentKeys),
    );
  }
}
