import { expect, test } from 'vitest';
import { parseAddress } from './parse-address.ts';

test.each([
  ['127.0.0.1:7001', '127.0.0.1', 7001],
  ['[::1]:65535', '::1', 65_535],
  ['db.example:0', 'db.example', 0],
])('parses %s', (text, host, port) => {
  expect(parseAddress(text)).toEqual({ host, port });
});

test.each(['', 'db', ':7001', 'db:', 'db:65536', 'db:http'])('rejects "%s"', (text) => {
  expect(() => parseAddress(text)).toThrow(`Invalid address "${text}".`);
});
