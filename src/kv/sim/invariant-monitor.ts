/**
 * Checks the protocol's invariants after each simulation step. It normally checks only the nodes and keys that the step
 * changed, and checks the whole state after a step that may affect everything. It finds the same violation at the same
 * step as a full check would.
 */
import type { NodeId } from '../../base/operation.ts';
import type { Invariant, ProtocolEvent, GlobalState } from '../protocols/machine.ts';
import type { Violation } from '../protocols/model/model.ts';
import type { Protocol } from '../protocols/protocol.ts';

/** A live view of the simulated cluster whose invariants are checked. */
export interface WorldView {
  /** The states of the running nodes. It is a new array whenever that set changes. */
  readonly states: readonly unknown[];
  /** The messages in flight. */
  readonly inFlight: ReadonlyMap<number, { readonly message: unknown }>;
  readonly atUs: number;
  /** Returns the first true time at which a node's clock reads `us`, assuming that its rate stays the same. */
  trueUs(node: NodeId, us: number): number;
  findSyncedLog?(node: NodeId): readonly unknown[] | undefined;
  findDamagedIncarnation?(node: NodeId): number;
}

interface NamedInvariant {
  readonly name: string;
  readonly invariant: Invariant<unknown, unknown, unknown>;
  /** Whether a step that changes a key can violate the invariant. */
  readonly ofKeys: boolean;
}

export class InvariantMonitor {
  readonly #protocol: Protocol;
  readonly #every: number;
  readonly #ghost: unknown;
  readonly #invariants: readonly NamedInvariant[];
  /** For each type of event that involves no key, the invariants that it can violate. */
  readonly #events: Readonly<Record<string, readonly string[]>>;
  readonly #messages: Readonly<Record<string, readonly string[]>>;
  readonly #all: GlobalState<unknown, unknown, unknown>;
  readonly #changed: GlobalState<unknown, unknown, unknown>;
  /** The states of the nodes that have taken a step since the last check. */
  readonly #nodes: unknown[] = [];
  readonly #keys: string[] = [];
  readonly #names: string[] = [];
  readonly #sent: unknown[] = [];
  #needsFullCheck = true;

  /** Creates a monitor that checks the protocol's invariants once per `every` steps. */
  constructor(protocol: Protocol, every: number, view: WorldView) {
    const { ghost, invariants, concerns } = protocol.machine;
    this.#protocol = protocol;
    this.#every = every;
    this.#ghost = ghost.init();
    this.#invariants = Object.entries(invariants).map(([name, invariant]) => ({
      name,
      invariant,
      ofKeys: concerns?.keyless.includes(name) !== true,
    }));
    this.#events = concerns?.events ?? {};
    this.#messages = concerns?.messages ?? {};
    this.#all = new LiveGlobalState(view, this.#ghost);
    this.#changed = new LiveGlobalState(view, this.#ghost, this.#sent, {
      nodes: this.#nodes,
      keys: this.#keys,
    });
  }

  event(node: NodeId, event: ProtocolEvent): void {
    this.#protocol.machine.ghost.on(this.#ghost, node, event);
    if (event.key !== undefined) this.touchKey(event.key);
    const names = this.#events[event.type];
    if (names === undefined) this.#needsFullCheck ||= event.key === undefined;
    else for (const name of names) this.#names.push(name);
  }

  sent(message: unknown): void {
    this.#sent.push(message);
    const { key, kind } = message as { readonly key?: string; readonly kind: string };
    if (key !== undefined) this.touchKey(key);
    else for (const name of this.#messages[kind] ?? []) this.#names.push(name);
  }

  /** Records that a step touched this key. */
  touchKey(key: string): void {
    if (this.#keys.at(-1) !== key) this.#keys.push(key);
  }

  /** Records that a step may have affected everything. */
  touchAll(): void {
    this.#needsFullCheck = true;
  }

  /** Checks the invariants that a node's step may have affected, and returns the violation, if any. */
  afterStep(step: number, state: unknown): Violation | undefined {
    if (this.#nodes.at(-1) !== state) this.#nodes.push(state);
    if (step % this.#every !== 0) return undefined;
    const violation = this.#needsFullCheck ? this.all() : this.#checkChanges();
    this.#needsFullCheck = false;
    this.#sent.length = 0;
    this.#nodes.length = 0;
    this.#keys.length = 0;
    this.#names.length = 0;
    return violation;
  }

  /** Checks all invariants on the whole state. */
  all(): Violation | undefined {
    for (const { name, invariant } of this.#invariants) {
      const message = invariant(this.#all);
      if (message !== undefined) return { name, message };
    }
    return undefined;
  }

  #checkChanges(): Violation | undefined {
    const hasChangedKeys = this.#keys.length > 0;
    const hasTriggeredInvariants = this.#names.length > 0;
    if (!hasChangedKeys && !hasTriggeredInvariants) return undefined;
    for (const { name, invariant, ofKeys: dependsOnKeys } of this.#invariants) {
      if (
        !(hasChangedKeys && dependsOnKeys) &&
        !(hasTriggeredInvariants && this.#names.includes(name))
      )
        continue;
      const message = invariant(this.#changed);
      if (message !== undefined) return { name, message };
    }
    return undefined;
  }
}

/**
 * The global state that is passed to invariants. It is created once and always reflects the current state of the
 * simulation.
 */
class LiveGlobalState implements GlobalState<unknown, unknown, unknown> {
  readonly ghost: unknown;
  readonly changes: GlobalState<unknown, unknown, unknown>['changes'];
  readonly #view: WorldView;
  readonly #sent: readonly unknown[] | undefined;

  constructor(
    view: WorldView,
    ghost: unknown,
    sent?: readonly unknown[],
    changes?: LiveGlobalState['changes'],
  ) {
    this.#view = view;
    this.ghost = ghost;
    this.#sent = sent;
    this.changes = changes;
  }

  get nodes(): readonly unknown[] {
    return this.#view.states;
  }

  get messages(): Iterable<unknown> {
    return this.#sent ?? unwrapMessages(this.#view.inFlight.values());
  }

  findSyncedLog(node: NodeId): readonly unknown[] | undefined {
    return this.#view.findSyncedLog?.(node);
  }

  findDamagedIncarnation(node: NodeId): number {
    return this.#view.findDamagedIncarnation?.(node) ?? 0;
  }

  get atUs(): number {
    return this.#view.atUs;
  }

  /**
   * Converts a node's local time to simulated time. The result is never in the past, because a clock that was changed
   * cannot be mapped back in time.
   */
  trueUs(node: NodeId, us: number): number {
    return Math.max(this.#view.atUs, this.#view.trueUs(node, us));
  }
}

function* unwrapMessages(envelopes: Iterable<{ readonly message: unknown }>): Generator<unknown> {
  for (const { message } of envelopes) yield message;
}
