/**
 * Encodes the inputs and effects of a machine. Equal steps give equal bytes, so a step recorded on real sockets can be
 * compared with the same step of a fresh machine.
 */
import { Writer } from '../../base/bytes.ts';
import { writeResult } from '../codec/command-codec.ts';
import { type Codec, LATIN1, UINT, list, struct } from '../codec/codecs.ts';
import type { Command, NodeId, Result } from '../../base/operation.ts';
import type { Effects, Input, ProtocolEvent } from '../protocols/machine.ts';
import { COMMAND, framedCodec, recordCodec } from '../protocols/message-codec.ts';
import type { Protocol, RecordCodec } from '../protocols/protocol.ts';

export type AnyInput = Input<unknown, unknown>;

type RequestInput = Omit<Extract<AnyInput, { kind: 'request' }>, 'pipeline'>;

/** A request with a pipeline has a kind of its own, so that other requests need no field for it. */
type StoredInput =
  | Exclude<AnyInput, { kind: 'request' }>
  | RequestInput
  | (Omit<RequestInput, 'kind'> & {
      readonly kind: 'pipeline';
      readonly pipeline: readonly Command[];
    });

/** Builds the codec for a state machine's inputs. */
export function inputCodec(protocol: Protocol): RecordCodec<AnyInput> {
  const request = { id: UINT, command: COMMAND, deadlineUs: UINT };
  const stored = recordCodec<StoredInput>({
    message: { from: struct({ id: UINT, inc: UINT }), message: framedCodec(protocol.messages) },
    timer: { timer: LATIN1 },
    request,
    gone: { id: UINT },
    durable: { lsn: UINT },
    admin: { id: NEGATIVE_ID, command: JSON_TEXT },
    pipeline: { ...request, pipeline: list(COMMAND) },
  });
  return {
    encode(input, w) {
      if (input.kind !== 'request' || input.pipeline === undefined) stored.encode(input, w);
      else stored.encode({ ...input, kind: 'pipeline', pipeline: input.pipeline }, w);
    },
    decode(r) {
      const input = stored.decode(r);
      return input?.kind === 'pipeline' ? { ...input, kind: 'request' } : input;
    },
  };
}

/** The codec for the ids of admin commands, which hosts number from −1 downward. */
const NEGATIVE_ID: Codec<number> = { write: (w, id) => w.uint(-id), read: (r) => -r.uint() };

const JSON_TEXT: Codec<unknown> = {
  write: (w, x) => w.utf8(JSON.stringify(x)),
  read: (r) => JSON.parse(r.utf8()) as unknown,
};

const SEND = 1;
const REPLY = 2;
const APPEND = 3;
const CHECKPOINT = 4;
const REBORN = 5;
const SET_TIMER = 6;
const CANCEL_TIMER = 7;

/** Records the effects of a state machine. Log positions continue from `lsn`. */
export class EffectsWriter implements Effects<unknown, unknown> {
  readonly quiet = true;
  readonly #protocol: Protocol;
  readonly #message: Codec<unknown>;
  readonly #w = new Writer(1024);
  #lsn: number;

  constructor(protocol: Protocol, lsn: number) {
    this.#protocol = protocol;
    this.#message = framedCodec(protocol.messages);
    this.#lsn = lsn;
  }

  /** Returns the effects recorded since the last call. The bytes are valid until the next effect. */
  take(): Uint8Array {
    const bytes = this.#w.view();
    this.#w.reset();
    return bytes;
  }

  send(to: NodeId, message: unknown, after?: number): void {
    this.#w.u8(SEND);
    this.#w.uint(to);
    this.#after(after);
    this.#message.write(this.#w, message);
  }

  reply(id: number, result: Result, after?: number): void {
    this.#w.u8(REPLY);
    this.#w.bool(id < 0);
    this.#w.uint(Math.abs(id));
    this.#after(after);
    writeResult(this.#w, result);
  }

  append(record: unknown): number {
    this.#w.u8(APPEND);
    this.#record(record);
    return ++this.#lsn;
  }

  checkpoint(records: readonly unknown[]): number {
    this.#w.u8(CHECKPOINT);
    this.#w.uint(records.length);
    for (const record of records) this.#record(record);
    return ++this.#lsn;
  }

  reborn(): void {
    this.#w.u8(REBORN);
  }

  setTimer(id: string, inUs: number): void {
    this.#w.u8(SET_TIMER);
    this.#w.latin1(id);
    this.#w.uint(Math.max(0, Math.round(inUs)));
  }

  cancelTimer(id: string): void {
    this.#w.u8(CANCEL_TIMER);
    this.#w.latin1(id);
  }

  event(_: ProtocolEvent): void {}

  #after(after: number | undefined): void {
    this.#w.bool(after !== undefined);
    if (after !== undefined) this.#w.uint(after);
  }

  #record(record: unknown): void {
    const bytes = new Writer(256);
    this.#protocol.records.encode(record, bytes);
    this.#w.bytes(bytes.view());
  }
}
