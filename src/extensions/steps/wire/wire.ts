/** Labels one connection with the decoder for its protocol. It never throws: what cannot be decoded is labelled by size. */
import { plural } from '../../../base/format.ts';
import { AmqpDecoder, startsAmqp } from './amqp.ts';
import { type Decoder, Encrypted, type Push, type Reply, type Request } from './decoder.ts';
import { HttpDecoder, startsHttp } from './http.ts';
import { MongodbDecoder, startsMongodb } from './mongodb.ts';
import { MysqlDecoder, startsMysql } from './mysql.ts';
import { PostgresDecoder, startsPostgres } from './postgres.ts';
import { RedisDecoder, startsRedis } from './redis.ts';

/** The commands of text protocols such as those of memcached, NATS, beanstalkd and SMTP. No other bytes are shown. */
const VERB =
  /^(?:gets?|set|add|cas|incr|decr|delete|put|reserve|PUB|HPUB|SUB|PING|PONG|MAIL|RCPT|DATA)\b/;
/** A client that is never answered, such as one that sends logs, gets no further labels. */
const MAX_UNANSWERED = 10_000;
/** An unknown protocol is assumed to need this many round trips for its negotiation and its login. */
const HANDSHAKE_EXCHANGES = 6;
const NO_BYTES: Buffer = Buffer.alloc(0);

type Protocol = Decoder | 'opaque' | 'encrypted';
/** The test for the first bytes of a protocol returns undefined if it needs more of them. */
type Signature = readonly [(start: Buffer) => boolean | undefined, () => Protocol];

const SIGNATURES: Readonly<Record<'client' | 'server', readonly Signature[]>> = {
  client: [
    [startsTls, () => 'encrypted'],
    [startsPostgres, () => new PostgresDecoder()],
    [startsRedis, () => new RedisDecoder()],
    [startsHttp, () => new HttpDecoder()],
    [startsAmqp, () => new AmqpDecoder()],
    [startsMongodb, () => new MongodbDecoder()],
  ],
  server: [[startsMysql, () => new MysqlDecoder()]],
};

export class Wire {
  #decoder: Protocol | undefined;
  /** The first bytes of the connection, for as long as they are too few to identify its protocol. */
  readonly #start = { client: NO_BYTES, server: NO_BYTES };
  #unanswered = 0;
  #exchanges = 0;
  #hasSteps = false;

  /** A client may send any number of settings after its login, so only the first step proves that it has finished. */
  get isEstablished(): boolean {
    if (typeof this.#decoder !== 'object') return this.#exchanges > HANDSHAKE_EXCHANGES;
    return this.#hasSteps && this.#decoder.isInHandshake !== true;
  }

  get isEncrypted(): boolean {
    return this.#decoder === 'encrypted';
  }

  request(chunk: Buffer): Request[] {
    const bytes = this.#recognize('client', chunk);
    if (bytes === undefined) return [];
    // A protocol such as SMTP may switch to TLS at any time.
    if (this.#decoder === 'opaque' && startsTls(bytes) === true) this.#decoder = 'encrypted';
    if (this.#unanswered >= MAX_UNANSWERED && this.#decoder === 'opaque') return [];
    const requests = this.#decode((decoder) => decoder.request(bytes)) ?? [labelOpaque(bytes)];
    this.#unanswered += requests.filter(({ isOneWay }) => isOneWay !== true).length;
    this.#hasSteps ||= requests.some(({ kind }) => kind !== 'control');
    if (this.#unanswered > MAX_UNANSWERED && !this.isEncrypted) this.#decoder = 'opaque';
    return requests;
  }

  /** Without a decoder, the server's next bytes answer every request. */
  reply(chunk: Buffer): (Reply | Push)[] {
    const bytes = this.#recognize('server', chunk);
    if (bytes === undefined) return [];
    const messages: (Reply | Push)[] =
      this.#decode((decoder) => decoder.reply(bytes)) ??
      Array.from({ length: this.#unanswered }, () => ({
        text: plural(bytes.length, 'byte'),
        isUndelimited: true,
        inTransaction: false,
      }));
    if (messages.length > 0) this.#exchanges += 1;
    return messages.filter((message) => {
      if ('pushed' in message) this.#hasSteps = true;
      else if (this.#unanswered > 0) this.#unanswered -= 1;
      else return false;
      return true;
    });
  }

  /** Returns the bytes that have not been labelled yet, or undefined while the protocol is unknown. */
  #recognize(side: 'client' | 'server', chunk: Buffer): Buffer | undefined {
    if (this.#decoder !== undefined) return chunk;
    const start = Buffer.concat([this.#start[side], chunk]);
    const isSecond = this.#start[side === 'client' ? 'server' : 'client'].length > 0;
    const candidates = isSecond ? [] : SIGNATURES[side];
    const results = candidates.map(([starts]) => starts(start));
    const [, create] = candidates[results.indexOf(true)] ?? [];
    this.#decoder = create?.() ?? (results.includes(undefined) ? undefined : 'opaque');
    if (this.#decoder !== undefined) return start;
    this.#start[side] = start;
    return undefined;
  }

  #decode<T>(decode: (decoder: Decoder) => T[]): T[] | undefined {
    try {
      if (typeof this.#decoder === 'object') return decode(this.#decoder);
    } catch (error) {
      this.#decoder = error instanceof Encrypted ? 'encrypted' : 'opaque';
    }
    return this.isEncrypted ? [] : undefined;
  }
}

/** The record of a ClientHello. */
function startsTls(start: Buffer): boolean | undefined {
  if (start[0] !== 22) return false;
  return start.length < 6 ? undefined : start[1] === 3 && start[5] === 1;
}

function labelOpaque(chunk: Buffer): Request {
  const [verb] = VERB.exec(chunk.toString('latin1', 0, 16)) ?? [];
  const size = plural(chunk.length, 'byte');
  return { text: verb ? `${verb} (${size})` : size, shape: verb ?? 'a request', kind: 'write' };
}
