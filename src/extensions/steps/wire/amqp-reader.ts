/** Splits one direction of AMQP 0-9-1 into methods, and reassembles the messages that they carry. */
import { describeBytes, MAX_TEXT_LENGTH } from './decoder.ts';
import { MessageReader } from './message-reader.ts';

export const PROTOCOL_HEADER = 'AMQP\0\0\x09\x01';

const FRAME = { method: 1, contentHeader: 2, body: 3 };
const FRAME_HEADER_BYTES = 7;
const FRAME_END = 0xce;
/** The keys are the ids of the class and of the method. */
const NAMES = {
  '20.10': 'channel.open',
  '20.40': 'channel.close',
  '20.41': 'channel.close-ok',
  '60.40': 'basic.publish',
  '60.60': 'basic.deliver',
  '60.70': 'basic.get',
  '60.71': 'basic.get-ok',
  '60.72': 'basic.get-empty',
  '60.80': 'basic.ack',
  '60.90': 'basic.reject',
  '60.120': 'basic.nack',
  '85.10': 'confirm.select',
  '90.20': 'tx.commit',
  '90.21': 'tx.commit-ok',
  '90.30': 'tx.rollback',
  '90.31': 'tx.rollback-ok',
} as const;
const WITH_CONTENT = new Set<Method['name']>(['basic.publish', 'basic.deliver', 'basic.get-ok']);

export interface Method {
  readonly name: (typeof NAMES)[keyof typeof NAMES] | 'other';
  readonly channel: number;
  readonly args: Arguments;
  /** The start of the message's body. Its properties and headers are never read. */
  readonly body: string;
}

interface Content {
  readonly method: Method;
  readonly start: Buffer[];
  size: number;
  received: number;
}

export class AmqpReader {
  readonly #reader = new MessageReader();
  /** The frames of several channels may be interleaved, so each can have an incomplete message. */
  readonly #contents = new Map<number, Content>();

  /** A method with a message is returned with its last frame, because the recipient cannot act on it earlier. */
  read(chunk: Buffer): Method[] {
    return this.#reader.read(chunk, measureFrame, (frame) => {
      if (isProtocolHeader(frame)) return [];
      if (frame.at(-1) !== FRAME_END) throw new RangeError('invalid frame');
      const channel = frame.readUInt16BE(1);
      const payload = frame.subarray(FRAME_HEADER_BYTES, -1);
      return frame[0] === FRAME.method
        ? this.#takeMethod(channel, payload)
        : this.#takeContent(frame.readUInt8(), channel, payload);
    });
  }

  #takeMethod(channel: number, payload: Buffer): Method[] {
    const args = new Arguments(payload);
    const id = `${args.readShort()}.${args.readShort()}`;
    const name = id in NAMES ? NAMES[id as keyof typeof NAMES] : 'other';
    const method: Method = { name, channel, args, body: '' };
    if (!WITH_CONTENT.has(name)) return [method];
    this.#contents.set(channel, { method, start: [], size: Infinity, received: 0 });
    return [];
  }

  #takeContent(type: number, channel: number, payload: Buffer): Method[] {
    const content = this.#contents.get(channel);
    if (content === undefined) return [];
    if (type === FRAME.contentHeader) content.size = Number(payload.readBigUInt64BE(4));
    if (type === FRAME.body) {
      if (content.received < MAX_TEXT_LENGTH) content.start.push(payload);
      content.received += payload.length;
    }
    if (content.received < content.size) return [];
    this.#contents.delete(channel);
    return [{ ...content.method, body: describeBytes(Buffer.concat(content.start), content.size) }];
  }
}

/** Reads the arguments of a method from left to right. */
class Arguments {
  readonly #payload: Buffer;
  #at = 0;

  constructor(payload: Buffer) {
    this.#payload = payload;
  }

  readOctet(): number {
    return this.#take(1).readUInt8();
  }

  readShort(): number {
    return this.#take(2).readUInt16BE();
  }

  readDeliveryTag(): number {
    return Number(this.#take(8).readBigUInt64BE());
  }

  readString(): string {
    return describeBytes(this.#take(this.readOctet()));
  }

  #take(length: number): Buffer {
    return this.#payload.subarray(this.#at, (this.#at += length));
  }
}

function isProtocolHeader(start: Buffer): boolean {
  return start[0] === PROTOCOL_HEADER.codePointAt(0);
}

function measureFrame(start: Buffer): number | undefined {
  if (isProtocolHeader(start)) return PROTOCOL_HEADER.length;
  if (start.length < FRAME_HEADER_BYTES) return undefined;
  return FRAME_HEADER_BYTES + start.readUInt32BE(3) + 1;
}
