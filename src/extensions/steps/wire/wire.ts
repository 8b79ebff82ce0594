/** Labels one connection with the decoder for its protocol. It never throws: what cannot be decoded is labelled by size. */
import { plural } from '../../../base/format.ts';
import { type Decoder, Encrypted, type Reply, type Request } from './decoder.ts';
import { HttpDecoder, startsHttp } from './http.ts';
import { MongodbDecoder, startsMongodb } from './mongodb.ts';
import { MysqlDecoder, startsMysql } from './mysql.ts';
import { PostgresDecoder, startsPostgres } from './postgres.ts';
import { RedisDecoder } from './redis.ts';

/** The commands of text protocols such as those of memcached, NATS, beanstalkd and SMTP. No other bytes are shown. */
const VERB =
  /^(?:gets?|set|add|cas|incr|decr|delete|put|reserve|PUB|HPUB|SUB|PING|PONG|MAIL|RCPT|DATA)\b/;

export class Wire {
  #decoder: Decoder | 'opaque' | 'encrypted' | undefined;
  #unanswered = 0;

  get isEncrypted(): boolean {
    return this.#decoder === 'encrypted';
  }

  request(chunk: Buffer): Request[] {
    this.#decoder ??= recognizeClient(chunk);
    // A protocol such as SMTP may switch to TLS at any time.
    if (this.#decoder === 'opaque' && startsTls(chunk)) this.#decoder = 'encrypted';
    const requests = this.#decode((decoder) => decoder.request(chunk)) ?? [labelOpaque(chunk)];
    this.#unanswered += requests.length;
    return requests;
  }

  /** Without a decoder, the server's next bytes answer every request. */
  reply(chunk: Buffer): Reply[] {
    this.#decoder ??= startsMysql(chunk) ? new MysqlDecoder() : 'opaque';
    const replies =
      this.#decode((decoder) => decoder.reply(chunk))?.slice(0, this.#unanswered) ??
      Array.from({ length: this.#unanswered }, () => ({
        text: plural(chunk.length, 'byte'),
        inTransaction: false,
      }));
    this.#unanswered -= replies.length;
    return replies;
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

function recognizeClient(chunk: Buffer): Decoder | 'opaque' {
  if (startsPostgres(chunk)) return new PostgresDecoder();
  if (startsMongodb(chunk)) return new MongodbDecoder();
  if (/^\*\d+\r\n/.test(chunk.toString('latin1', 0, 12))) return new RedisDecoder();
  return startsHttp(chunk) ? new HttpDecoder() : 'opaque';
}

/** The record of a ClientHello. */
function startsTls(chunk: Buffer): boolean {
  return chunk[0] === 22 && chunk[1] === 3 && chunk[5] === 1;
}

function labelOpaque(chunk: Buffer): Request {
  const [verb] = VERB.exec(chunk.toString('latin1', 0, 16)) ?? [];
  const size = plural(chunk.length, 'byte');
  return { text: verb ? `${verb} (${size})` : size, shape: verb ?? 'a request', kind: 'write' };
}
