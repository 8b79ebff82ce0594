import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Adjustments } from './adjustments.ts';
import { classifyLogin, declineTls, withoutTlsOffer } from './decline-tls.ts';

function mysql(sequence: number, body: string): Buffer {
  return Buffer.concat([Buffer.from([body.length, 0, 0, sequence]), Buffer.from(body, 'latin1')]);
}

function postgres(type: string, body: string): Buffer {
  return Buffer.concat([
    Buffer.from(type),
    Buffer.from([0, 0, 0, body.length + 4]),
    Buffer.from(body),
  ]);
}

function greet(capabilities: string): Buffer {
  return mysql(0, `\n8.0.36\0\x01\0\0\0abcdefgh\0${capabilities}rest`);
}

test("clears only the offer of TLS in MySQL's greeting", () => {
  expect(withoutTlsOffer(greet('\xff\xff'))).toEqual(greet('\xff\xf7'));
  expect(withoutTlsOffer(greet('\xff\xf7'))).toBeUndefined();
  expect(withoutTlsOffer(greet('\xff\xff').subarray(0, -1))).toBeUndefined();
});

test.each([
  ['postgres', 'accepted', postgres('R', '\0\0\0\0')],
  ['postgres', 'rejected', postgres('E', 'SFATAL\0C28000\0\0')],
  ['postgres', 'unrelated', postgres('E', 'SFATAL\0C57P03\0\0')],
  ['mysql', 'accepted', mysql(2, '\0\0\0\x02\0\0\0')],
  ['mysql', 'rejected', mysql(2, '\xff\x57\x0c')],
  ['mysql', 'unrelated', mysql(2, '\xff\x19\x04')],
] as const)('classifies a login to %s as %s', (protocol, login, last) => {
  const first = protocol === 'mysql' ? greet('\xff\xf7') : postgres('R', '\0\0\0\x03');
  expect(classifyLogin(protocol, Buffer.concat([first, last.subarray(0, 6)]))).toBeUndefined();
  expect(classifyLogin(protocol, Buffer.concat([first, last]))).toBe(login);
});

test('accepts arbitrary bytes', async () => {
  const bytes = fc.array(fc.constantFrom(0, 0, 0, 1, 4, 10, 69, 82, 255), {
    maxLength: 40,
    size: 'max',
  });
  await fc.assert(
    fc.property(bytes, (list) => {
      const chunk = Buffer.from(list);
      for (const each of [chunk, mysql(0, `\n${chunk.toString('latin1')}`)]) {
        expect(withoutTlsOffer(each) ?? each).toHaveLength(each.length);
        expect(() => [classifyLogin('mysql', each), classifyLogin('postgres', each)]).not.toThrow();
      }
    }),
  );
});

test('after the start, declines TLS only where a login has worked without it', () => {
  const adjustments = new Adjustments();
  const list = (): string[] =>
    ['api', 'admin', 'worker'].filter((each) => adjustments.declinesTls(each, 'db'));
  expect(adjustments.takeLogin('api', 'db', 'accepted')).toBe(false);
  expect(adjustments.takeLogin('admin', 'db', 'abandoned')).toBe(true);
  expect(adjustments.takeLogin('admin', 'db', 'accepted')).toBe(false);
  expect(list()).toEqual(['api', 'worker']);
  adjustments.endStart(false);
  expect(adjustments.takeLogin('api', 'db', 'abandoned')).toBe(false);
  expect(list()).toEqual(['api']);
});

test.each([
  ['\x01\x04', 'rejected'],
  ['\x01\x03', 'abandoned'],
])('a login that ends after the MySQL response %j is %s', async (response, expected) => {
  const client = new PassThrough();
  const server = new PassThrough();
  const login = new Promise((resolve) => declineTls(client, server, () => {}, resolve));
  server.write(greet('\xff\xff'));
  await setImmediate();
  server.write(mysql(2, response));
  await setImmediate();
  client.destroy();
  expect(await login).toBe(expected);
});
