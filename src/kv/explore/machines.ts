/**
 * The nodes, each by itself: all states that a node was seen in, numbered, and the effect of each input on them, which
 * the real machine computes once. Two states of a node are the same if their saved bytes and timers are.
 */
import type { Bytes, Command, NodeId, NodeRef, Result } from '../../base/operation.ts';
import type { Input } from '../protocols/machine.ts';
import type { Happening } from './happening.ts';
import { Interner } from './interner.ts';
import type { Model, NodeInput } from '../protocols/model/model.ts';
import { textOf } from './plain-data.ts';
import { FIRST_PROBE, type Kept, StepEffects } from './step-effects.ts';

/** The step in which something was first seen. */
export interface Born {
  /** State of the node before the step; −1: it booted. */
  readonly before: number;
  readonly node: NodeId;
  readonly input: number;
}

/** A node between two steps. */
export interface Local extends Kept {
  readonly node: NodeId;
  /** Only looked at, never changed. */
  readonly state: unknown;
  readonly saved: Uint8Array;
  /** The answer to each probe; undefined: none, or an error. */
  readonly answers: readonly (Bytes | null | undefined)[];
  /** The step that first led here. */
  readonly born: Born;
  /** The machine threw this in the step that led here. */
  readonly crash?: string;
  /** For each input its transition + 2; 1: impossible; 0: not known yet. */
  row: Int32Array;
}

/** A message in an inbox. */
export interface Letter {
  readonly message: unknown;
  readonly from: NodeRef;
  readonly to: NodeId;
  /** Identifies it. */
  readonly name: string;
  /** The step that first sent it; it was the `nth` message to its receiver. */
  readonly born: Born & { readonly nth: number };
  /** Name of a letter that makes this one superfluous. */
  readonly stronger: string | undefined;
  /** Its number among the receiver's inputs. */
  readonly input: number;
}

export interface Transition {
  readonly next: number;
  /** For each receiver the number of its list of letters; 0: none. Empty: nothing is sent. */
  readonly sends: readonly number[];
  /** Number of its list of happenings. */
  readonly happenings: number;
}

/** What happened in a step. */
interface Happenings {
  readonly list: readonly Happening[];
  /** The step in which this list was first seen; undefined: it is empty. */
  readonly born: Born | undefined;
}

const BOOT: NodeInput = { name: 'boot', input: { kind: 'boot' } };

/** What was appended reaches the disk. This may happen at any time after the step. */
export const SYNC: NodeInput = { name: 'its disk has written', input: { kind: 'durable', lsn: 0 } };

export class Machines {
  readonly model: Model;
  readonly locals: Local[] = [];
  readonly letters: Letter[] = [];
  readonly transitions: Transition[] = [];
  /** Letters that are sent together to one receiver, in the order in which they are sent. */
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

  /** The transition of a node that boots for the first time. */
  boot(node: NodeId): Transition {
    return this.#run({ before: -1, node, input: -1 }, undefined, BOOT) as Transition;
  }

  /** Number of an input of a node. */
  inputOf(node: NodeId, input: NodeInput): number {
    return this.#inputIds[node]!.of(input.name, () => input);
  }

  /** Number of a list of letters. */
  listOf(letters: readonly number[]): number {
    return this.#listIds.of(letters.join(), () => letters);
  }

  /** Number of the transition; −1: the input is impossible here. */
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

  /** True: the step did not change the node, so its probes would have the same answers. */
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
    // Receivers without letters are holes in the array.
    return { next, sends: Array.from(sends, (letters) => this.listOf(letters ?? [])), happenings };
  }

  #letter(message: unknown, from: NodeRef, to: NodeId, born: Letter['born']): number | undefined {
    const { abstraction } = this.model;
    const identity = abstraction.messageIdentity
      ? abstraction.messageIdentity(message, from, to)
      : textOf(message);
    if (identity === undefined) return undefined;
    // A model's own identity includes the sender where it matters (a VAL of TLA+ has none).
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

/** The happenings of a probe that was answered at once: only that the value was read. Empty if it was refused. */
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
