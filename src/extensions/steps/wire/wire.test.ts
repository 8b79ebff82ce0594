import { hash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../../base/cases.case.ts';
import { random } from '../../../base/random.ts';
import { MAX_TEXT_LENGTH } from './decoder.ts';
import {
  encodeMysql,
  encodePostgres,
  MYSQL_GREETING,
  encodeRedis,
  POSTGRES_STARTUP,
  reply,
  request,
  SAMPLES,
} from './samples.case.ts';
import { decode, drawBytes, mutate, splitRandomly, type Transcript } from './transcript.case.ts';
import { Wire } from './wire.ts';

function listLabels(transcript: Transcript): string[] {
  const { requests, replies, pushes } = decode(transcript);
  const labels = requests.flatMap((each, i) => {
    if (each.kind === 'control') return [];
    const answer = replies.find((candidate) => candidate.request === each) ?? replies[i];
    return each.isOneWay ? each.text : `${each.text} ⇒ ${answer?.text}`;
  });
  return [...labels, ...pushes.map(({ text }) => text)];
}

function expectBoundedLabels(transcript: Transcript): void {
  const { requests, replies, pushes } = decode(transcript);
  const lengths = [...requests, ...replies, ...pushes].map(({ text }) => text.length);
  expect(Math.max(0, ...lengths)).toBeLessThan(2 * MAX_TEXT_LENGTH);
}

describe.each(Object.entries(SAMPLES))('%s', (name, { transcript, labels }) => {
  test('is labelled', () => {
    expect(listLabels(transcript)).toEqual(labels);
  });

  test('has the same labels however it is split into chunks', () => {
    const source = random(TEST_SEED).split(name);
    const whole = decode(transcript);
    for (let i = 0; i < cases(30); i++)
      expect(decode(splitRandomly(transcript, source))).toEqual(whole);
  });

  test('survives mutations', () => {
    const source = random(TEST_SEED).split(name);
    for (let i = 0; i < cases(300); i++) {
      const mutated = mutate(transcript, source);
      expectBoundedLabels(source.chance(1, 4) ? splitRandomly(mutated, source) : mutated);
    }
  });
});

test('survives random bytes', () => {
  const source = random(TEST_SEED);
  const draw = (): Transcript[number] =>
    source.pick([request, reply])(drawBytes(source, source.between(1, 40)));
  for (let i = 0; i < cases(300); i++) expectBoundedLabels(Array.from({ length: 6 }, draw));
});

test.each([
  ['set k 0 0 7\r\nhunter2\r\n', 'set (22 bytes) ⇒ 4 bytes'],
  ['AUTH hunter2\r\n', '14 bytes ⇒ 4 bytes'],
  ['GET k\n', '6 bytes ⇒ 4 bytes'],
  ['ping', '4 bytes ⇒ 4 bytes'],
  ['\0\0\0\x04ping', '8 bytes ⇒ 4 bytes'],
])('labels the unknown request %j by its size', (bytes, label) => {
  expect(listLabels([request(bytes), reply('ok\r\n')])).toEqual([label]);
});

test.each<[string, Transcript | undefined, number]>([
  ['PostgreSQL', SAMPLES['PostgreSQL']?.transcript, 6],
  ['MySQL', SAMPLES['MySQL']?.transcript, 3],
  ['AMQP', SAMPLES['AMQP']?.transcript, 3],
  [
    'Redis with a pipelined login',
    [
      request(encodeRedis('AUTH a'), encodeRedis('GET k')),
      reply('+OK\r\n_\r\n'),
      request(encodeRedis('GET k')),
    ],
    2,
  ],
  [
    'an unknown protocol',
    Array.from({ length: 9 }, () => [request('ping'), reply('pong')]).flat(),
    13,
  ],
])('a connection of %s is established only after its handshake', (_, transcript, chunks) => {
  const wire = new Wire();
  const states = transcript?.map(([side, bytes]) => {
    wire[side](bytes);
    return wire.isEstablished;
  });
  expect(states?.indexOf(true)).toBe(chunks);
});

test('gives scripts with the same title different shapes, which their hashes share', () => {
  const first = '--Title\nreturn(1)';
  const second = '--Title\nreturn(2)';
  const commands = [`EVALSHA ${hash('sha1', first)} 0`, `EVAL ${first} 0`, `EVAL ${second} 0`];
  const shapes = decode([request(...commands.map(encodeRedis))]).requests.map(({ shape }) => shape);
  expect(shapes.map((shape) => shapes.indexOf(shape))).toEqual([0, 0, 2]);
});

test('reports TLS at the start and after a greeting', () => {
  const hello = request('\x16\x03\x01\x02\0\x01\0\x01\xfc');
  const split = [request('\x16'), request('\x03\x01\x02\0\x01')];
  expect(decode(split)).toEqual({ requests: [], replies: [], pushes: [], isEncrypted: true });
  const smtp = [reply('220 mail\r\n'), request('STARTTLS\r\n'), reply('220 go\r\n'), hello];
  expect(decode(smtp).isEncrypted).toBe(true);
});

test('reports TLS after the greeting of MySQL', () => {
  const sslRequest = encodeMysql(1, `\0\x8a${'\0'.repeat(30)}`);
  expect(decode([reply(encodeMysql(0, MYSQL_GREETING)), request(sslRequest)]).isEncrypted).toBe(
    true,
  );
});

test('labels by size once the replies of Redis no longer correspond to its commands', () => {
  const commands = ['CLIENT REPLY SKIP', 'PING', 'GET session:1'].map(encodeRedis);
  const transcript = [...commands.map((command) => request(command)), reply('$7\r\nhunter2\r\n')];
  expect(listLabels(transcript).at(-1)).toBe('28 bytes ⇒ 13 bytes');
});

test.each([
  ['SET sess:abc secret EX 86400 NX', 'SET sess:*** *** EX 86400 NX'],
  ['set sess:abc GET px 500 keepttl', 'SET sess:*** *** px 500 keepttl'],
  ['SET sess:abc EX 123456', 'SET sess:*** *** ***'],
  ['SET sess:abc 123456 IFEQ 654321', 'SET sess:*** *** *** ***'],
  ['SETEX sess:abc 60 123456', 'SETEX sess:*** 60 ***'],
  ['SETEX sess:abc 60 NX', 'SETEX sess:*** 60 ***'],
  ['PEXPIRE sess:abc 500 GT', 'PEXPIRE sess:*** 500 GT'],
  ['GETEX sess:abc EXAT 17', 'GETEX sess:*** EXAT 17'],
  ['HSET sess:abc EX 123456', 'HSET sess:*** *** ***'],
])('masks the value of %s, but no option', (command, text) => {
  const { requests } = decode([request(encodeRedis(command))]);
  expect(requests).toMatchObject([{ text, shape: text.split(' ', 2).join(' ') }]);
});

/** A decoder that took quadratic time for these inputs would exceed the timeout of the test. */
describe('limits', () => {
  test('reads a reply of Redis with many elements', () => {
    const elements = Array.from({ length: 2000 }, () => reply(':1\r\n'.repeat(50)));
    const labels = listLabels([
      request(encodeRedis('LRANGE k 0 -1')),
      reply('*100000\r\n'),
      ...elements,
    ]);
    expect(labels).toEqual([`LRANGE k 0 -1 ⇒ [${'1 '.repeat(39)}1]`]);
  });

  test('does not buffer a message whose length or line is excessive', () => {
    const starts = ['*1\r\n$999999999\r\n', `GET /${'a'.repeat(70_000)}`];
    for (const start of starts) expect(decode([request(start)]).requests).toHaveLength(1);
  });

  test('stops labelling a client that is never answered', () => {
    const transcript = Array.from({ length: 11_000 }, () => request('a line of a log\n'));
    expect(decode(transcript).requests).toHaveLength(10_000);
  });

  test('cuts a label that repeats a long parameter', () => {
    const parse = encodePostgres('P', `\0DELETE FROM t WHERE n IN (${'$1,'.repeat(1000)}0)\0\0\0`);
    const bind = encodePostgres('B', `\0\0\0\0\0\x01\0\0\x10\0${'a'.repeat(4096)}\0\0`);
    expectBoundedLabels([request(POSTGRES_STARTUP, parse, bind, encodePostgres('S'))]);
  });
});
