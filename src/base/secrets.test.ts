import { expect, test } from 'vitest';
import {
  redact,
  redactAddresses,
  redactArguments,
  redactFlags,
  rememberSecrets,
} from './secrets.ts';

test.each([
  ['a:1,b:2', 'a:1,b:2'],
  ['[::1]:2379', '[::1]:2379'],
  ['postgres://app@db:5432/shop', 'postgres://app@db:5432/shop'],
  ['postgres://app:pw@db:5432/shop', 'postgres://app:***@db:5432/shop'],
  ['redis://:p@s/s,w:rd@a:1,redis://:other@b:2', 'redis://:***@a:1,redis://:***@b:2'],
  ['u:one@a:1,b:2,u:two@c:3', 'u:***@a:1,b:2,u:***@c:3'],
  [
    'postgres://db:5432/shop?user=a&password=xyz&ssl=1',
    'postgres://db:5432/shop?user=a&password=***&ssl=1',
  ],
])('masks the address %s as %s', (address, shown) => {
  expect(redactAddresses(address)).toBe(shown);
});

test.each([
  ['--requirepass=abc --port=1', '--requirepass=*** --port=1'],
  ['--masterauth abc --port 1', '--masterauth *** --port 1'],
  ['-Dssl.keyStore.password=abc', '-Dssl.keyStore.password=***'],
  ['--peer=http://u:abc@host', '--peer=http://u:***@host'],
  ['--skip-password --initial-cluster-token=t', '--skip-password --initial-cluster-token=t'],
])('masks the arguments %s as %s', (args, shown) => {
  expect(redactArguments(args.split(' ')).join(' ')).toBe(shown);
});

test.each([
  [
    'cannot reach mysql://root:a@b@db:3306/x, retrying',
    'cannot reach mysql://root:***@db:3306/x, retrying',
  ],
  ['{"url":"http://n1:2379","by":"me@example"}', '{"url":"http://n1:2379","by":"me@example"}'],
  ['http://n1:2379/users/me@example', 'http://n1:2379/users/me@example'],
])('masks the text %s as %s', (text, shown) => {
  expect(redact(text)).toBe(shown);
});

test('masks secrets in the flags of a config file', () => {
  const flags =
    '--keep --address=u:abc@h:1 --arg=--requirepass --arg=abc --arg=--password=abc --ops=5';
  expect(redactFlags(flags.split(' ')).join(' ')).toBe(flags.replaceAll('abc', '***'));
});

test('masks a known secret in free text, including its percent-decoded form', () => {
  redactAddresses('postgres://app:top%20secret@db:1');
  rememberSecrets({ PGPASSWORD: 'from-env', HOME: '/home/me', USE_AUTH: 'true' });
  expect(redact('top secret, from-env, /home/me, true')).toBe('***, ***, /home/me, true');
});
