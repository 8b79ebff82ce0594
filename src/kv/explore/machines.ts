/**
 * Interns the local states of each node and memoizes their transitions, so that the real state machine runs once per
 * state and input. Two local states are equal if their saved bytes and timers are equal.
 */
import type { Bytes, Command, NodeId, NodeRef, Result } from '../../base/operation.ts';
import type { Input } from '../protocols/machine.ts';
import type { Happening } from './happening.ts';
import { Interner } from './interner.ts';
import type { Model, NodeInput } from '../protocols/model/model.ts';
import { textOf } from './plain-data.ts';
import { FIRST_PROBE, type Kept, StepEffects } from './step-effects.ts';

/** The step in which a state or message first appeared. */
export interface Born {
  /** The node's state before the step, or −1 if the step is its first boot. */
  readonly before: number;
  readonly node: NodeId;
  readonly input: number;
}

/** The state of a node between two steps. */
export interface Local extends Kept {
  readonly node: NodeId;
  /** The protocol state, which must not be mutated. */
  readonly state: unknown;
  readonly saved: Uint8Array;
  /** The response to each probe read, or undefined if it is pending or failed. */
  readonly answers: readonly (Bytes | null | undefined)[];
  /** The step that first reached this state. */
  readonly born: Born;
  /** The error that the state machine threw in that step, if any. */
  readonly crash?: string;
  /** The memoized transitions by input: the transition id + 2, 1 if the input is disabled, or 0 if not yet computed. */
  row: Int32Array;
}

/** A message in an inbox. */
export interface Letter {
  readonly message: unknown;
  readonly from: NodeRef;
  readonly to: NodeId;
  /** The unique key under which the message is interned. */
  readonly name: string;
  /** The step that first sent the message, in which it was the `nth` message to its receiver. */
  readonly born: Born & { readonly nth: number };
  /** The name of a message that subsumes this one. */
  readonly stronger: string | undefined;
  /** The id of the message among the receiver's inputs. */
  readonly input: number;
}

export interface Transition {
  readonly next: number;
  /** The id of the message list for each receiver, with 0 for no messages. It is empty if the step sends nothing. */
  readonly sends: readonly number[];
  /** The id of the step's list of observations. */
  readonly happenings: number;
}

/** The observations of one step. */
interface Happenings {
  readonly list: readonly Happening[];
  /** The step in which this list first appeared, or undefined for the empty list. */
  readonly born: Born | undefined;
}

const BOOT: NodeInput = { name: 'boot', input: { kind: 'boot' } };

/** The input that makes appended records durable. It may occur at any time after the append. */
export const SYNC: NodeInput = { name: 'syncs its disk', input: { kind: 'durable', lsn: 0 } };

export class Machines {
  readonly model: Model;
  readonly locals: Local[] = [];
  readonly letters: Letter[] = [];
  readonly transitions: Transition[] = [];
  /** The lists of messages that one step sends to one receiver, in sending order. */
  readonly lists: (readonly number[])[] = [];
  readonly happenings: Happenings[] = [];
  readonly inputs: readonly NodeInput[][];
  readonly #localIds = new Interner(this.locals);
  readonly #letterIds = new Interner(this.letters);
  readonly #listIds = new Interner(this.lists);
  readonly #happeningIds = new Interner(this.happenings);
  readonly #inputIds: readonly Interner<NodeInput>[];

  constructor(model: Model) {
    this.model = model;
    this.inputs = model.configs.map(() => []);
    this.#inputIds = this.inputs.map((own) => new Interner(own));
    this.#happeningsOf([], undefined);
    this.listOf([]);
  }

  /** Returns the transition of a node's first boot. */
  boot(node: NodeId): Transition {
    return this.#run({ before: -1, node, input: -1 }, undefined, BOOT) as Transition;
  }

  /** Returns the id of an input for a node. */
  inputOf(node: NodeId, input: NodeInput): number {
    return this.#inputIds[node]!.of(input.name, () => input);
  }

  /** Returns the id of a list of messages. */
  listOf(letters: readonly number[]): number {
    return this.#listIds.of(letters.join(), () => letters);
  }

  /** Returns the id of the transition, or −1 if the input is disabled in this state. */
  step(local: number, input: number): number {
    const at = this.locals[local] as Local;
    if (input >= at.row.length) at.row = widened(at.row, input + 1);
    const known = at.row[input] as number;
    if (known !== 0) return known - 2;
    const born = { before: local, node: at.node, input };
    const made = this.#run(born, at, this.inputs[at.node]![input] as NodeInput);
    const id = made === undefined ? -1 : this.transitions.push(made) - 1;
    at.row[input] = id + 2;
    return id;
  }

  #run(born: Born, before: Local | undefined, given: NodeInput): Transition | undefined {
    const { node } = born;
    const { machine } = this.model.protocol;
    const config = this.model.configs[node]!;
    if (before !== undefined && given.when?.(before.state) === false) return undefined;
    const sink = new StepEffects(node, before);
    let state: unknown;
    let crash: string | undefined;
    try {
      if (given.input.kind === 'boot') state = sink.begin(this.model);
      else {
        state = machine.load((before as Local).saved, config);
        machine.step(state, this.#arriving(sink, given.input, before as Local), 0, sink);
        if (given === SYNC) sink.release();
      }
      if (sink.wantsRebirth) state = sink.begin(this.model, state);
      const isFirstBoot = given.input.kind === 'boot' && sink.incarnation === 1;
      if (isFirstBoot || this.model.fastDisks === true) this.#write(sink, state);
      if (given.atOnce === true && !sink.begun) return undefined;
      if (before === undefined || !this.#same(sink, state, before)) this.#probe(sink, state);
    } catch (error) {
      crash = String(error);
    }
    return this.#transition(born, sink, state, crash);
  }

  /** Syncs the disk within the step: at the end of a first boot, and always with fast disks. */
  #write(sink: StepEffects, state: unknown): void {
    while (sink.disk !== undefined && sink.disk.lsn > sink.disk.durableLsn) {
      this.model.protocol.machine.step(state, { kind: 'durable', lsn: sink.written() }, 0, sink);
      sink.release();
    }
  }

  /** Reports whether the step left the node unchanged, in which case its probes have the same responses. */
  #same(sink: StepEffects, state: unknown, before: Local): boolean {
    if (this.model.probes.length === 0) return true;
    this.model.abstraction.forget?.(state);
    const saved = this.model.protocol.machine.save(state);
    if (sink.incarnation !== before.incarnation || Buffer.compare(saved, before.saved) !== 0)
      return false;
    for (const [i, value] of before.answers.entries())
      if (value !== undefined) sink.answers.set(FIRST_PROBE + i, { type: 'value', value });
    return true;
  }

  #arriving(
    sink: StepEffects,
    input: Input<unknown, unknown>,
    before: Local,
  ): Input<unknown, unknown> {
    if (input.kind === 'timer') sink.timers.delete(input.timer);
    if (input.kind === 'request') sink.ask(input.id);
    if (input.kind === 'durable') return { kind: 'durable', lsn: sink.written() };
    if (input.kind !== 'message') return input;
    const arrive = this.model.abstraction.arrive;
    return arrive ? { ...input, message: arrive(input.message, before.state) } : input;
  }

  #probe(sink: StepEffects, state: unknown): void {
    const { probes, probesWait, protocol } = this.model;
    for (const [i, command] of probes.entries()) {
      const id = FIRST_PROBE + i;
      if (sink.open.has(id)) continue;
      const before = sink.happened.splice(0);
      sink.ask(id);
      const request = { kind: 'request', id, command, deadlineUs: Infinity } as const;
      protocol.machine.step(state, request, 0, sink);
      const happened = sink.happened.splice(0, Infinity, ...before);
      if (sink.open.has(id)) {
        if (probesWait) sink.happened.push(...happened);
        else {
          protocol.machine.step(state, { kind: 'gone', id }, 0, sink);
          sink.open.delete(id);
        }
      } else sink.happened.push(...answeredAtOnce(id, command, happened, sink.answers.get(id)));
    }
  }

  #transition(
    born: Born,
    sink: StepEffects,
    state: unknown,
    crash: string | undefined,
  ): Transition {
    const sends: number[][] = [];
    for (const { from, to, message } of sink.sent) {
      const receivers = this.model.abstraction.receivers?.(message, from, to) ?? [to];
      for (const receiver of receivers) {
        const nth = sends[receiver]?.length ?? 0;
        const letter = this.#letter(message, from, receiver, { ...born, nth });
        if (letter !== undefined) (sends[receiver] ??= []).push(letter);
      }
    }
    const next = this.#local(born, sink, state, crash);
    const happenings = this.#happeningsOf(sink.happened, born);
    // Receivers without messages are holes in the array.
    return { next, sends: Array.from(sends, (letters) => this.listOf(letters ?? [])), happenings };
  }

  #letter(message: unknown, from: NodeRef, to: NodeId, born: Letter['born']): number | undefined {
    const { abstraction } = this.model;
    const identity = abstraction.messageIdentity
      ? abstraction.messageIdentity(message, from, to)
      : textOf(message);
    if (identity === undefined) return undefined;
    // A model's custom identity includes the sender where it matters; a VAL in the TLA+ specification has none.
    const sender = abstraction.messageIdentity ? '' : `${from.id}/${from.inc}`;
    const link = `${sender}>${to}`;
    const name = `${link} ${identity}`;
    return this.#letterIds.of(name, (letter) => {
      const more = abstraction.stronger?.(message);
      const stronger = more === undefined ? undefined : `${link} ${textOf(more)}`;
      const input = this.inputOf(to, { name, input: { kind: 'message', from, message }, letter });
      return { message, from, to, name, born, stronger, input };
    });
  }

  #local(born: Born, sink: StepEffects, state: unknown, crash: string | undefined): number {
    const { abstraction, protocol } = this.model;
    if (crash === undefined) abstraction.forget?.(state);
    const saved = crash === undefined ? protocol.machine.save(state) : Buffer.from(crash);
    const timers = [...sink.timers].filter((t) => this.model.timer(t) !== 'never').toSorted();
    const identity = abstraction.nodeIdentity?.(state) ?? `${timers.join()} ${latin1(saved)}`;
    // With fast disks there are no restarts, so the content of the disk does not matter.
    const isRead = sink.disk !== undefined && this.model.fastDisks !== true;
    const disk = isRead ? ` ${textOf(sink.disk?.contents)}` : '';
    const { node, incarnation } = sink;
    return this.#localIds.of(`${node}/${incarnation}${disk} ${identity}`, () => ({
      node,
      state,
      saved,
      incarnation,
      timers,
      ...(sink.disk !== undefined && { disk: sink.disk }),
      open: [...sink.open].toSorted((a, b) => a - b),
      answers: this.model.probes.map((_, i) => {
        const answer = sink.answers.get(FIRST_PROBE + i);
        return answer?.type === 'value' ? answer.value : undefined;
      }),
      born,
      ...(crash !== undefined && { crash }),
      row: new Int32Array(16),
    }));
  }

  #happeningsOf(happened: readonly Happening[], born: Born | undefined): number {
    return this.#happeningIds.of(textOf(happened), () => ({ list: happened, born }));
  }
}

/** Collapses a probe that completed immediately into a single read observation. A rejected probe yields nothing. */
function answeredAtOnce(
  id: number,
  { key }: Command,
  happened: readonly Happening[],
  answer: Result | undefined,
): readonly Happening[] {
  if (answer?.type !== 'value') return [];
  const own = (one: Happening): boolean =>
    one.what === 'event' && one.event.op === id && ['invoke', 'reply'].includes(one.event.type);
  return [...happened.filter((one) => !own(one)), { what: 'read', key, value: answer.value }];
}

function widened(row: Int32Array, least: number): Int32Array {
  const wider = new Int32Array(Math.max(2 * row.length, least));
  wider.set(row);
  return wider;
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
}
