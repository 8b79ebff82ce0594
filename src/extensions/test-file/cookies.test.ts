import { expect, test } from 'vitest';
import { Cookies } from './cookies.ts';
import { SharedSession } from './shared-session.ts';

const SITE = 'https://localhost/';

test('a client keeps the session from its connect, unless the key has one', () => {
  const setup = new Cookies(undefined);
  setup.store(SITE, ['site=s', 'sid=s']);
  const key = setup.copy();
  const [a, b] = ['a', 'b'].map((name) => {
    const client = setup.copy();
    client.store(SITE, [`sid=${name}`]);
    return key.combine(client);
  });
  a?.store(SITE, ['sid=a2', 'cart=1']);
  expect([a?.read(SITE), b?.read(SITE)]).toEqual([
    'site=s; cart=1; sid=a2',
    'site=s; cart=1; sid=b',
  ]);
  key.store(SITE, ['sid=k']);
  expect(b?.read(SITE)).toBe('site=s; sid=k; cart=1');
});

test.each([
  [['a=1; PHPSESSID=x', 'PHPSESSID=x'], 1],
  [['PHPSESSID=x', 'PHPSESSID=y', 'PHPSESSID=x'], 0],
  [['', 'PHPSESSID=x'], 0],
  [['shop=x; csrf=1', 'shop=x; csrf=2'], 1],
  [['a=1; b=1', 'a=1; b=2', 'a=2; b=1'], 0],
])('the cookies %j on one key leave %i requirements', (headers, count) => {
  const session = new SharedSession();
  for (const header of headers) session.take(1, header);
  expect(session.listRequirements()).toHaveLength(count);
});
