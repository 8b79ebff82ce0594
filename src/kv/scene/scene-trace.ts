/**
 * Traces a scene, in which the release of effects after a disk sync is no step of its own. Shared URLs refer to steps by number, and
 * a release has always counted with its node's next step, so that must not change. The effects themselves are shown in their order.
 */
import { nodeName } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import type { TraceEvent } from '../../base/trace-event.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { WorldTrace } from '../sim/world-trace.ts';
import type { Frames } from './frames.ts';

export class SceneTrace extends WorldTrace {
  readonly #frames: Frames;
  readonly #nowUs: () => number;
  /** The nodes that have released a visible effect since their last step. */
  readonly #released = new Set<NodeId>();
  /** The node whose effects are being released. */
  #releasing: NodeId | undefined;

  constructor(protocol: Protocol, nowUs: () => number, frames: Frames) {
    super(protocol, nowUs, (event) => this.#take(event));
    this.#frames = frames;
    this.#nowUs = nowUs;
  }

  override released(node: NodeId, state: unknown): void {
    this.#releasing = node;
    super.stepped(node, state);
    this.#releasing = undefined;
  }

  override stepped(node: NodeId, state: unknown): void {
    super.stepped(node, state);
    if (!this.#released.delete(node) || this.#frames.hasActed) return;
    const text = 'background work, such as a heartbeat or a disk sync';
    this.#frames.take({ type: 'note', at: this.#nowUs(), node: nodeName(node), text });
  }

  override crashed(node: NodeId): void {
    super.crashed(node);
    this.#released.delete(node);
  }

  #take(event: TraceEvent): void {
    if (event.type === 'boot' || event.type === 'input' || event.type === 'output') return;
    if (this.#releasing === undefined) this.#frames.take(event);
    else if (this.#frames.takeReleased(event)) this.#released.add(this.#releasing);
  }
}
