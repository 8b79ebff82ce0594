/**
 * Interns the local states of each node and memoizes their transitions, so that the real state machine runs once per
 * state and input. Two local states are equal if their saved bytes and timers are equal.
 */
import type { Bytes, Command, NodeId, NodeRef, Result } from '../../base/operation.ts';
import type { Input } from '../protocols/machine.ts';
import type { Observation } from './observation.ts';
import { Interner } from './interner.ts';
import type { Model, NodeInput } from '../protocols/model/model.ts';
import { canonicalKey } from './plain-data.ts';
import { FIRST_PROBE, type NodeContext, StepEffects } from './step-effects.ts';

/** The step in which a state or message first appeared. */
export interface Origin {
  /** The node's state before the step, or −1 if the step is its first boot. */
  readonly before: number;
  readonly node: NodeId;
  readonly input: number;
}

/** The state of a node between two steps. */
export interface LocalState extends NodeContext {
  readonly node: NodeId;
  /** The protocol state, which must not be mutated. */
  readonly state: unknown;
  readonly saved: Uint8Array;
  /**
   * The value returned by each of the explorer's own reads (probes) in this state, or undefined if the read is pending
   * or failed.
   */
  readonly responses: readonly (Bytes | null | undefined)[];
  /** The step that first reached this state. */
  readonly born: Origin;
  /** The error that the state machine threw in the step that reached this state, if any. */
  readonly crash?: string;
  /** The memoized transitions by input: the transition id + 2, 1 if the input is disabled, or 0 if not yet computed. */
  row: Int32Array;
}

/** A message in an inbox. */
export interface Envelope {
  readonly message: unknown;
  readonly from: NodeRef;
  readonly to: NodeId;
  /** The unique key under which the message is interned. */
  readonly name: string;
  /** The step that first sent the message. `nth` is its index among that step's messages to the same receiver. */
  readonly origin: Origin & { readonly nth: number };
  /** The interned name of a message that makes this one redundant when both are in the same inbox. */
  readonly stronger: string | undefined;
  /** The id of the message among the receiver's inputs. */
  readonly input: number;
}

export interface Transition {
  readonly next: number;
  /** The id of the message list for each receiver, with 0 for no messages. It is empty if the step sends nothing. */
  readonly sends: readonly number[];
  /** The id of the step's list of observations. */
  readonly observations: number;
}

/** The protocol events, client invocations and responses that one step produced. */
interface Observations {
  readonly list: readonly Observation[];
  /** The step in which this list first appeared, or undefined for the empty list. */
  readonly born: Origin | undefined;
}

const BOOT: NodeInput = { name: 'boot', input: { kind: 'boot' } };

/**
 * The input that syncs a node's disk, making its appended records durable. It may occur at any time after an append.
 */
export const SYNC: NodeInput = { name: 'syncs its disk', input: { kind: 'durable', lsn: 0 } };

export class Machines {
  readonly model: Model;
  readonly locals: LocalState[] = [];
  readonly envelopes: Envelope[] = [];
  readonly transitions: Transition[] = [];
  /** The lists of messages that one step sends to one receiver, in sending order. */
  readonly lists: (readonly number[])[] = [];
  readonly observations: Observations[] = [];
  readonly inputs: readonly NodeInput[][];
  readonly #localIds = new Interner(this.locals);
  readonly #envelopeIds = new Interner(this.envelopes);
  readonly #listIds = new Interner(this.lists);
  readonly #observationIds = new Interner(this.observations);
  readonly #inputIds: readonly Interner<NodeInput>[];

  constructor(model: Model) {
    this.model = model;
    this.inputs = model.configs.map(() => []);
    this.#inputIds = this.inputs.map((inputs) => new Interner(inputs));
    this.#internObservations([], undefined);
    this.internList([]);
  }

  /** Returns the transition of a node's first boot. */
  boot(node: NodeId): Transition {
    return this.#run({ before: -1, node, input: -1 }, undefined, BOOT) as Transition;
  }

  /** Returns the id of an input for a node. */
  internInput(node: NodeId, input: NodeInput): number {
    return this.#inputIds[node]!.of(input.name, () => input);
  }

  /** Returns the id of a list of messages. */
  internList(envelopes: readonly number[]): number {
    return this.#listIds.of(envelopes.join(), () => envelopes);
  }

  /** Returns the id of the transition, or −1 if the input is disabled in this state. */
  step(local: number, input: number): number {
    const localState = this.locals[local] as LocalState;
    if (input >= localState.row.length) localState.row = grow(localState.row, input + 1);
    const cachedId = localState.row[input] as number;
    if (cachedId !== 0) return cachedId - 2;
    const origin = { before: local, node: localState.node, input };
    const transition = this.#run(
      origin,
      localState,
      this.inputs[localState.node]![input] as NodeInput,
    );
    const id = transition === undefined ? -1 : this.transitions.push(transition) - 1;
    localState.row[input] = id + 2;
    return id;
  }

  #run(
    origin: Origin,
    before: LocalState | undefined,
    nodeInput: NodeInput,
  ): Transition | undefined {
    const { node } = origin;
    const { machine } = this.model.protocol;
    const config = this.model.configs[node]!;
    if (before !== undefined && nodeInput.when?.(before.state) === false) return undefined;
    const sink = new StepEffects(node, before);
    let state: unknown;
    let crash: string | undefined;
    try {
      if (nodeInput.input.kind === 'boot') state = sink.begin(this.model);
      else {
        state = machine.load((before as LocalState).saved, config);
        machine.step(
          state,
          this.#prepareInput(sink, nodeInput.input, before as LocalState),
          0,
          sink,
        );
        if (nodeInput === SYNC) sink.release();
      }
      if (sink.wantsReincarnation) state = sink.begin(this.model, state);
      const isFirstBoot = nodeInput.input.kind === 'boot' && sink.incarnation === 1;
      if (isFirstBoot || this.model.fastDisks === true) this.#syncDisk(sink, state);
      if (nodeInput.atOnce === true && !sink.begun) return undefined;
      if (before === undefined || !this.#isUnchanged(sink, state, before)) this.#probe(sink, state);
    } catch (error) {
      crash = String(error);
    }
    return this.#transition(origin, sink, state, crash);
  }

  /**
   * Syncs the disk within the current step. The explorer does so after a node's first boot, and after every step if the
   * model has `fastDisks`.
   */
  #syncDisk(sink: StepEffects, state: unknown): void {
    while (sink.disk !== undefined && sink.disk.lsn > sink.disk.durableLsn) {
      this.model.protocol.machine.step(state, { kind: 'durable', lsn: sink.sync() }, 0, sink);
      sink.release();
    }
  }

  /**
   * Returns whether the step left the node's state unchanged. If so, the previous results of the explorer's reads are
   * reused.
   */
  #isUnchanged(sink: StepEffects, state: unknown, before: LocalState): boolean {
    if (this.model.probes.length === 0) return true;
    this.model.abstraction.normalize?.(state);
    const saved = this.model.protocol.machine.save(state);
    if (sink.incarnation !== before.incarnation || Buffer.compare(saved, before.saved) !== 0)
      return false;
    for (const [i, value] of before.responses.entries())
      if (value !== undefined) sink.responses.set(FIRST_PROBE + i, { type: 'value', value });
    return true;
  }

  #prepareInput(
    sink: StepEffects,
    input: Input<unknown, unknown>,
    before: LocalState,
  ): Input<unknown, unknown> {
    if (input.kind === 'timer') sink.timers.delete(input.timer);
    if (input.kind === 'request') sink.invoke(input.id, input.pipeline?.length);
    if (input.kind === 'durable') return { kind: 'durable', lsn: sink.sync() };
    if (input.kind !== 'message') return input;
    const arrive = this.model.abstraction.arrive;
    return arrive ? { ...input, message: arrive(input.message, before.state) } : input;
  }

  #probe(sink: StepEffects, state: unknown): void {
    const { probes, probesWait, protocol } = this.model;
    for (const [i, command] of probes.entries()) {
      const id = FIRST_PROBE + i;
      if (sink.open.has(id)) continue;
      // The step may have served a waiting read and then issued a queued update, after which that value is not readable.
      sink.responses.delete(id);
      const earlierObservations = sink.observed.splice(0);
      sink.invoke(id);
      const request = { kind: 'request', id, command, deadlineUs: Infinity } as const;
      protocol.machine.step(state, request, 0, sink);
      const observed = sink.observed.splice(0, Infinity, ...earlierObservations);
      if (sink.open.has(id)) {
        if (probesWait) sink.observed.push(...observed);
        else {
          protocol.machine.step(state, { kind: 'gone', id }, 0, sink);
          sink.open.delete(id);
        }
      } else sink.observed.push(...collapseProbe(id, command, observed, sink.responses.get(id)));
    }
  }

  #transition(
    origin: Origin,
    sink: StepEffects,
    state: unknown,
    crash: string | undefined,
  ): Transition {
    const sends: number[][] = [];
    for (const { from, to, message } of sink.sent) {
      const receivers = this.model.abstraction.receivers?.(message, from, to) ?? [to];
      for (const receiver of receivers) {
        const nth = sends[receiver]?.length ?? 0;
        const envelope = this.#internEnvelope(message, from, receiver, { ...origin, nth });
        if (envelope !== undefined) (sends[receiver] ??= []).push(envelope);
      }
    }
    const next = this.#internLocal(origin, sink, state, crash);
    const observations = this.#internObservations(sink.observed, origin);
    // `sends` is sparse, with no entry for a node that receives nothing, so missing entries become the empty list.
    return {
      next,
      sends: Array.from(sends, (envelopes) => this.internList(envelopes ?? [])),
      observations,
    };
  }

  #internEnvelope(
    message: unknown,
    from: NodeRef,
    to: NodeId,
    origin: Envelope['origin'],
  ): number | undefined {
    const { abstraction } = this.model;
    const identity = abstraction.messageIdentity
      ? abstraction.messageIdentity(message, from, to)
      : canonicalKey(message);
    if (identity === undefined) return undefined;
    // A model that defines its own message identity includes the sender only where it matters. For example, a VAL in
    // the TLA+ specification has no sender.
    const sender = abstraction.messageIdentity ? '' : `${from.id}/${from.inc}`;
    const link = `${sender}>${to}`;
    const name = `${link} ${identity}`;
    return this.#envelopeIds.of(name, (envelope) => {
      const subsumingMessage = abstraction.subsumedBy?.(message);
      const subsumingName =
        subsumingMessage === undefined ? undefined : `${link} ${canonicalKey(subsumingMessage)}`;
      const input = this.internInput(to, {
        name,
        input: { kind: 'message', from, message },
        messageId: envelope,
      });
      return { message, from, to, name, origin, stronger: subsumingName, input };
    });
  }

  #internLocal(
    origin: Origin,
    sink: StepEffects,
    state: unknown,
    crash: string | undefined,
  ): number {
    const { abstraction, protocol } = this.model;
    if (crash === undefined) abstraction.normalize?.(state);
    const saved = crash === undefined ? protocol.machine.save(state) : Buffer.from(crash);
    const timers = [...sink.timers].filter((t) => this.model.timer(t) !== 'never').toSorted();
    const identity = abstraction.nodeIdentity?.(state) ?? `${timers.join()} ${latin1(saved)}`;
    // A model with `fastDisks` has no restarts, so the disk's contents are not part of the state's identity.
    const diskAffectsState = sink.disk !== undefined && this.model.fastDisks !== true;
    // A `set` network delivers a message any number of times, and its retransmissions would accumulate before a sync.
    if (this.model.network === 'set') sink.disk?.dropRepeatedEffects(canonicalKey);
    const disk = diskAffectsState ? ` ${canonicalKey(sink.disk?.contents)}` : '';
    const { node, incarnation } = sink;
    return this.#localIds.of(`${node}/${incarnation}${disk} ${identity}`, () => ({
      node,
      state,
      saved,
      incarnation,
      timers,
      ...(sink.disk !== undefined && { disk: sink.disk }),
      open: [...sink.open].toSorted((a, b) => a - b),
      responses: this.model.probes.map((_, i) => {
        const response = sink.responses.get(FIRST_PROBE + i);
        return response?.type === 'value' ? response.value : undefined;
      }),
      born: origin,
      ...(crash !== undefined && { crash }),
      row: new Int32Array(16),
    }));
  }

  #internObservations(observed: readonly Observation[], origin: Origin | undefined): number {
    return this.#observationIds.of(canonicalKey(observed), () => ({
      list: observed,
      born: origin,
    }));
  }
}

/**
 * Collapses one of the explorer's own reads that completed immediately into a single observation. A rejected read
 * yields nothing.
 */
function collapseProbe(
  id: number,
  { key }: Command,
  observed: readonly Observation[],
  response: Result | undefined,
): readonly Observation[] {
  if (response?.type !== 'value') return [];
  const isOwn = (item: Observation): boolean =>
    item.what === 'event' && item.event.op === id && ['invoke', 'reply'].includes(item.event.type);
  return [...observed.filter((item) => !isOwn(item)), { what: 'read', key, value: response.value }];
}

function grow(row: Int32Array, minLength: number): Int32Array {
  const grownRow = new Int32Array(Math.max(2 * row.length, minLength));
  grownRow.set(row);
  return grownRow;
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
}
