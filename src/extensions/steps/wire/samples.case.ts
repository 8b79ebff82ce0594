/** A short connection in each protocol, with the labels of its requests and replies. */
import { type Document, serialize } from 'bson';
import { encodeRequest } from '../../../cluster/wire/resp.ts';
import type { Transcript } from './transcript.case.ts';

/** A string stands for its bytes in Latin-1. */
function toBytes(...parts: readonly (string | Uint8Array)[]): Buffer {
  return Buffer.concat(
    parts.map((part) => (typeof part === 'string' ? Buffer.from(part, 'latin1') : part)),
  );
}

export function request(...parts: readonly (string | Uint8Array)[]): Transcript[number] {
  return ['request', toBytes(...parts)];
}

export function reply(...parts: readonly (string | Uint8Array)[]): Transcript[number] {
  return ['reply', toBytes(...parts)];
}

function encodeInt32(value: number): Buffer {
  return Buffer.from(Int32Array.of(value).buffer);
}

export function encodePostgres(type: string, body = ''): Buffer {
  return toBytes(type, encodeInt32(4 + body.length).swap32(), body);
}

export function encodeMysql(sequence: number, body: string): Buffer {
  return toBytes(encodeInt32(body.length + (sequence << 24)), body);
}

function encodeMongodb(id: number, responseTo: number, document: Document): Buffer {
  const body = serialize(document);
  return toBytes(...[21 + body.length, id, responseTo, 2013, 0].map(encodeInt32), '\0', body);
}

function encodeAmqp(channel: number, payload: string, type = 1): Buffer {
  return toBytes(
    Uint8Array.of(type, 0, channel),
    encodeInt32(payload.length).swap32(),
    payload,
    '\xce',
  );
}

/** The body is split into two frames. */
function encodeAmqpContent(channel: number, body: string): Buffer {
  const header = `\0\x3c\0\0${encodeInt64(body.length)}\0\0`;
  const frames = [body.slice(0, 1), body.slice(1)].map((part) => encodeAmqp(channel, part, 3));
  return toBytes(encodeAmqp(channel, header, 2), ...frames);
}

function encodeInt64(octet: number): string {
  return String.fromCodePoint(octet).padStart(8, '\0');
}

export function encodeRedis(command: string): Uint8Array {
  return encodeRequest(command.split(' '));
}

export const POSTGRES_STARTUP = encodePostgres('', '\0\x03\0\0user\0app\0\0');
const READY = encodePostgres('Z', 'I');
/** It offers TLS and two capabilities that MariaDB lacks: query attributes, and results without EOF packets. */
export const MYSQL_GREETING = `\n8.4.0\0${'x'.repeat(12)}\0\0\x8a\xff\x02\0\0\x09`;
const AMQP_PUBLISH = '\0\x3c\0\x28\0\0\0\x04jobs\0';
const MYSQL_COLUMN = `\x03def\0\x01t\x01t\x01n\x01n\x0c${'\0'.repeat(6)}\x03\0\0\0\0\0`;

export const SAMPLES: Readonly<Record<string, { transcript: Transcript; labels: string[] }>> = {
  PostgreSQL: {
    transcript: [
      request(encodePostgres('', '\x04\xd2\x16\x2f')),
      reply('N'),
      request(POSTGRES_STARTUP),
      reply(encodePostgres('R', '\0\0\0\x03')),
      request(encodePostgres('p', 'hunter2\0')),
      reply(READY),
      request(
        encodePostgres('P', 's\0SELECT n FROM t WHERE n = $1\0\0\x01\0\0\0\x15'),
        encodePostgres('B', '\0s\0\0\x01\0\x01\0\x01\0\0\0\x02\xff\xfe\0\0'),
        encodePostgres('S'),
      ),
      reply(
        encodePostgres('T', `\0\x01n\0${'\0'.repeat(18)}`),
        encodePostgres('D', '\0\x01\0\0\0\x02-2'),
        encodePostgres('C', 'SELECT 1\0'),
        READY,
      ),
      // This is how libpq runs COPY in the extended protocol.
      request(
        encodePostgres('P', '\0COPY t FROM STDIN\0\0\0'),
        encodePostgres('B', '\0'.repeat(8)),
        encodePostgres('S'),
      ),
      reply(encodePostgres('G', '\0\0\0')),
      request(encodePostgres('d', '1\n'), encodePostgres('c'), encodePostgres('S')),
      reply(encodePostgres('C', 'COPY 1\0'), READY),
      request(encodePostgres('Q', 'DELETE FROM u\0')),
      reply(encodePostgres('E', 'SERROR\0Mno such table\0\0'), READY),
    ],
    labels: [
      'SELECT n FROM t WHERE n = -2 ⇒ -2',
      'COPY t FROM STDIN ⇒ COPY 1',
      'DELETE FROM u ⇒ error: no such table',
    ],
  },
  MySQL: {
    transcript: [
      reply(encodeMysql(0, MYSQL_GREETING)),
      request(encodeMysql(1, `\0\x82\0\x09${'\0'.repeat(28)}app\0\x07hunter2`)),
      reply(encodeMysql(2, '\0\0\0\x02\0\0\0')),
      request(encodeMysql(0, '\x03\x01\x01\0\x01\xfd\0\x05trace\x02abSELECT n FROM t')),
      reply(
        encodeMysql(1, '\x01'),
        encodeMysql(2, MYSQL_COLUMN),
        encodeMysql(3, '\x017'),
        encodeMysql(4, '\xfe\0\0\x02\0\0\0'),
      ),
      request(encodeMysql(0, '\x16UPDATE t SET doc = ?, pwd = ?, n = ?')),
      reply(encodeMysql(1, '\0\x01\0\0\0\0\0\x03\0\0\0\0'), encodeMysql(2, MYSQL_COLUMN)),
      request(
        encodeMysql(0, '\x18\x01\0\0\0\0\0a long value'),
        encodeMysql(
          0,
          '\x17\x01\0\0\0\0\x01\0\0\0\x03\0\x01\xfc\0\0\xfd\0\0\x01\0\0\x07hunter2\x05',
        ),
      ),
      reply(encodeMysql(1, '\0\x01\0\x02\0\0\0')),
    ],
    labels: ['SELECT n FROM t ⇒ 7', 'UPDATE t SET doc = ?, pwd = ***, n = 5 ⇒ 1 row changed'],
  },
  Redis: {
    transcript: [
      request(encodeRedis('HELLO 3 AUTH app hunter2')),
      reply('%1\r\n+modules\r\n*0\r\n'),
      request(encodeRedis('SET k v'), encodeRedis('MGET k l')),
      reply('+OK\r\n>2\r\n+invalidate\r\n*1\r\n+k\r\n*2\r\n$1\r\nv\r\n_\r\n'),
      request(encodeRedis('INCR k')),
      reply('-ERR not a number\r\n'),
    ],
    labels: ['SET k v ⇒ OK', 'MGET k l ⇒ [v nil]', 'INCR k ⇒ error: ERR not a number'],
  },
  'a subscriber of Redis': {
    transcript: [
      request(encodeRedis('SUBSCRIBE a b')),
      reply('*3\r\n+subscribe\r\n+a\r\n:1\r\n*3\r\n+subscribe\r\n+b\r\n:2\r\n'),
      request(encodeRedis('UNSUBSCRIBE'), encodeRedis('LRANGE l 0 2')),
      reply('*3\r\n+message\r\n+a\r\n+x\r\n'),
      reply('*3\r\n+unsubscribe\r\n+a\r\n:1\r\n*3\r\n+unsubscribe\r\n+b\r\n:0\r\n'),
      reply('*3\r\n+message\r\n+b\r\n+c\r\n'),
    ],
    labels: ['LRANGE l 0 2 ⇒ [message b c]', 'message a x'],
  },
  AMQP: {
    transcript: [
      request('AMQP\0\0\x09\x01', encodeAmqp(0, '\0\x0a\0\x0b\0app\0hunter2')),
      request(encodeAmqp(1, '\0\x55\0\x0a\x01'), encodeAmqp(2, '\0\x55\0\x0a\x01')),
      // The confirmation of a consumer arrives with its first delivery.
      reply(
        encodeAmqp(3, '\0\x3c\0\x15\x01c'),
        encodeAmqp(3, `\0\x3c\0\x3c\x01c${encodeInt64(1)}\0\0\x04jobs`),
        encodeAmqpContent(3, 'token=hunter2'),
      ),
      // The frames of two channels are interleaved, and their confirms come in the opposite order.
      request(encodeAmqp(1, AMQP_PUBLISH), encodeAmqp(2, AMQP_PUBLISH), encodeAmqp(0, '', 8)),
      request(encodeAmqpContent(1, 'one'), encodeAmqpContent(2, 'two')),
      request(encodeAmqp(1, AMQP_PUBLISH), encodeAmqpContent(1, 'three')),
      reply(encodeAmqp(2, `\0\x3c\0\x78${encodeInt64(1)}\0`)),
      reply(encodeAmqp(1, `\0\x3c\0\x50${encodeInt64(2)}\x01`)),
      request(encodeAmqp(3, `\0\x3c\0\x50${encodeInt64(1)}\0`)),
    ],
    labels: [
      'basic.publish jobs one ⇒ confirmed',
      'basic.publish jobs two ⇒ rejected',
      'basic.publish jobs three ⇒ confirmed',
      'basic.ack jobs token=***',
      'basic.deliver jobs token=***',
    ],
  },
  HTTP: {
    transcript: [
      request('POST /a HTTP/1.1\r\nContent-Length: 19\r\n\r\nGET /b HTTP/1.1\r\n\r\n'),
      reply(
        'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n',
      ),
      reply('13;a=b\r\nHTTP/1.1 500 No\r\n\r\n\r\n0\r\nTrailer: x\r\n\r\n'),
      request('HEAD /c HTTP/1.1\r\nCookie: hunter2\r\n\r\nGET /d HTTP/1.1\r\n\r\n'),
      reply('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nHTTP/1.1 404 Not Found\r\n\r\nthe rest'),
    ],
    labels: ['POST /a ⇒ 201', 'HEAD /c ⇒ 200', 'GET /d ⇒ 404'],
  },
  MongoDB: {
    transcript: [
      request(encodeMongodb(1, 0, { saslStart: 1, payload: 'hunter2' })),
      reply(encodeMongodb(7, 1, { ok: 1 })),
      request(encodeMongodb(2, 0, { insert: 't', documents: [{ n: 1 }] })),
      reply(encodeMongodb(8, 2, { n: 1, ok: 1 })),
      request(encodeMongodb(3, 0, { find: 't', filter: {} })),
      reply(encodeMongodb(9, 3, { cursor: { firstBatch: [{ n: 1 }] }, ok: 1 })),
    ],
    labels: ['insert t {"n":1} ⇒ n: 1', 'find t {} ⇒ [{"n":1}]'],
  },
};
