import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { redactAddresses } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { parseAddressList } from './address.ts';

const hostsOf = (text: string) =>
  parseAddressList(text).hosts.map(({ host, port }) => `${host} ${port}`);

test.each([
  ['a:1, [::1]:2', ['a 1', '::1 2']],
  ['postgres://app@db*/shop', ['db* 5432']],
  ['postgres://app:p,w@db1:1,db2:2/shop?sslmode=require', ['db1 1', 'db2 2']],
  ['mongodb://a,b:2,c/?replicaSet=rs', ['a 27017', 'b 2', 'c 27017']],
  ['rediss://cache1:1,rediss://cache2', ['cache1 1', 'cache2 6379']],
  ['HTTPS://[::1]/v1', ['::1 443']],
])('finds the hosts of %s', (text, hosts) => {
  expect(hostsOf(text)).toEqual(hosts);
});

test.each([
  ['a', 'expected host:port'],
  ['a:70000', 'expected host:port'],
  ['redis://a:x', 'expected host:port'],
  ['redis://', 'expected host:port'],
  ['postgress://a', 'no client for postgress://'],
  ['redis://a:1,rediss://b:1', 'differ in more than'],
])('rejects %s', (text, message) => {
  expect(() => parseAddressList(text)).toThrow(message);
});

test('reads any password, encoded or not, and its masked form keeps the hosts', async () => {
  const raw = fc
    .stringMatching(/^[a-z][a-z0-9@:/?#&,=!$*+ -]{3,12}z$/)
    .filter((text) => !/:\d|:\/\//.test(text));
  const forms = fc.oneof(
    raw.map((password) => [password, password] as const),
    fc
      .string({ unit: 'grapheme', minLength: 1 })
      .map((text) => [text, encodeURIComponent(text)] as const),
  );
  await fc.assert(
    fc.property(forms, ([password, written]) => {
      const text = `mysql://app:${written}@db1:1,db2:2/shop`;
      expect(parseAddressList(text).url).toMatchObject({ user: 'app', password, path: 'shop' });
      expect(redactAddresses(text)).toBe('mysql://app:***@db1:1,db2:2/shop');
    }),
  );
});

test('throws only user errors, and none contains the password', async () => {
  const tokens = [
    'redis',
    '://',
    'db',
    '*',
    ':',
    '1',
    ',',
    '/',
    '?',
    '[',
    ']',
    '%',
    '=',
    ' ',
    '\n',
  ];
  const junk = fc.array(fc.constantFrom(...tokens)).map((parts) => parts.join(''));
  await fc.assert(
    fc.property(fc.constantFrom('redis://', 'x://', ''), junk, (scheme, rest) => {
      try {
        parseAddressList(`${scheme}app:hunter2@${rest}`);
      } catch (error) {
        expect(error).toBeInstanceOf(UserError);
        expect((error as Error).message).not.toContain('hunter2');
      }
    }),
    { numRuns: 2000 },
  );
});
