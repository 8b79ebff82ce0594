import { expect, test } from 'vitest';
import { Credentials } from './credentials.ts';

function afterRequest(url: string, headers: Record<string, string> = {}): Credentials {
  const credentials = new Credentials();
  credentials.collect(new URL(url), headers, 'fuzz-run');
  return credentials;
}

test.each([
  ['http://api/', { Authorization: 'Bearer eyJhbGc.eyJzdWI.c2lnbg' }, 'eyJhbGc.eyJzdWI.c2lnbg'],
  ['http://api/', { 'X-API-Key': 'k-12345678' }, 'k-12345678'],
  ['http://api/', { cookie: 'theme=x; sid=abcdef123456' }, 'abcdef123456'],
  ['http://api/?access_token=t0ps3cret', {}, 't0ps3cret'],
  ['http://ann:hunter22@api/', {}, 'hunter22'],
])('masks the credential of %s %j wherever it returns', (url, headers, secret) => {
  const credentials = afterRequest(url, headers);
  const echoed = [
    secret,
    `denied: ${secret}.`,
    `/users/${secret}/x`,
    { nested: [`a=${secret}&b`] },
  ];
  expect(JSON.stringify(credentials.maskValue(echoed))).not.toContain(secret);
});

test('keeps the data of the test', () => {
  const credentials = afterRequest('http://api/?author=tolstoy1&pageToken=page-002', {
    'Idempotency-Key': 'order-123456',
    'X-Fencing-Token': '00000042',
    'X-Session': 'fuzz-run-17',
  });
  const data = ['tolstoy1', 'page-002', 'order-123456', '00000042', 'fuzz-run-17'];
  expect(credentials.maskValue(data)).toEqual(data);
});

test('masks secret fields of a result so that only equal values stay equal', () => {
  const results = [{ token: 'first-one' }, { token: 'second-one' }, { token: 'first-one' }];
  const [a, b, c] = new Credentials().maskValue(results) as { token: string }[];
  expect(a).toEqual(c);
  expect(a).not.toEqual(b);
  expect(JSON.stringify([a, b])).not.toContain('one');
});
