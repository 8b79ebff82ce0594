/** Encodes what a machine sends and appends: messages as frames for links, records for the log. */
import { Reader, Writer } from '../../base/bytes.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { beginFrame, endFrame } from '../../harness/wire/frames.ts';

export class MachineBytes {
  readonly #protocol: Protocol;
  readonly #frame = new Writer(64 * 1024);
  readonly #record = new Writer(1024);
  readonly #reader = new Reader(new Uint8Array());
  /** The message that was encoded last: a broadcast is encoded once. */
  #framed: unknown;

  constructor(protocol: Protocol) {
    this.#protocol = protocol;
  }

  /** The frame of a message, valid until the next one is asked for. */
  frame(message: unknown): Writer {
    if (message !== this.#framed) this.#encode(message);
    return this.#frame;
  }

  /** Decodes a message; undefined: it is none. */
  message(kind: number, bytes: Uint8Array, start: number, end: number): unknown {
    this.#reader.reset(bytes, start, end);
    return this.#protocol.messages.decode(kind, this.#reader);
  }

  /** The bytes of a record, valid until the next one is asked for. */
  record(record: unknown): Uint8Array {
    this.#record.reset();
    this.#protocol.records.encode(record, this.#record);
    return this.#record.view();
  }

  /** Decodes a record; undefined: it is none of this protocol. */
  readRecord(bytes: Uint8Array): unknown {
    return this.#protocol.records.decode(new Reader(bytes));
  }

  #encode(message: unknown): void {
    this.#frame.reset();
    const start = beginFrame(this.#frame);
    const kind = this.#protocol.messages.encode(message, this.#frame);
    endFrame(this.#frame, start, kind);
    this.#framed = message;
  }
}
