import { expect, test } from 'vitest';
import type { Target } from '../target.ts';
import { describeServers } from './node-commands.ts';
import type { NodeInfo } from './node-info.ts';

test("the server's command line is quoted, and its secrets are masked", () => {
  const args = ['--save', '', '--requirepass', "it's-private", '--peer=db://app:hunter22@n2'];
  const target = { program: () => ({ command: 'db', args }) } as unknown as Target;
  expect(describeServers(target, [{ name: 'n1' } as NodeInfo])[0]?.command).toBe(
    "db --save '' --requirepass '***' '--peer=db://app:***@n2'",
  );
});

test.for([
  [['--auth-token', 'k9Xq27'], "--auth-token '***'"],
  [['--master-key', 'k9Xq34', '--api.key=k9Xq35'], "--master-key '***' '--api.key=***'"],
  [['--tls-key', '/etc/db/server.key'], '--tls-key /etc/db/server.key'],
  [['--user', 'app', 'on', '>k9Xq36'], "--user app on '>***'"],
  [['--token=k9Xq28'], "'--token=***'"],
  [['-c', 'exec db --requirepass secret --port 1'], "-c 'exec db --requirepass *** --port 1'"],
  [['conninfo=host=a password=k9Xq29 user=b'], "'conninfo=host=a password=*** user=b'"],
  [['http://a/?password=k9Xq30&b=c'], "'http://a/?password=***&b=c'"],
  [['app:k9Xq31@tcp(db)/shop'], "'app:***@tcp(db)/shop'"],
  [['{"password":"k9Xq32"}'], `'{"password":"***"}'`],
  [['-Da=1 -DusePassword=false'], "'-Da=1 -DusePassword=false'"],
  [['--auth', 'trust', '--cluster-token', 'k9Xq33'], '--auth trust --cluster-token k9Xq33'],
] as const)('masks the credentials in the arguments %j', ([args, expected]) => {
  const target = { program: () => ({ command: 'db', args }) } as unknown as Target;
  expect(describeServers(target, [{ name: 'n1' } as NodeInfo])[0]?.command).toBe(`db ${expected}`);
});

test.each([
  [
    'port 6379\nsave ""\npassword_encryption = md5\n',
    'port 6379\nsave ""\npassword_encryption = md5\n',
  ],
  ['port 6379\nrequirepass hunter2\n', 'port 6379\nrequirepass ***\n'],
  ['seal {\n  token = "s.Ab1Cd2"\n}', 'seal {\n  token = "***"\n}'],
  ['key: q7Zx9Lk2Vb8Nw3Rt5Yp1Hs6D', 'key: ***'],
  [
    '-----BEGIN EC PRIVATE KEY-----\nMHcC\nAQ==\n-----END EC PRIVATE KEY-----\n',
    '-----BEGIN EC PRIVATE KEY-----\n***\n-----END EC PRIVATE KEY-----\n',
  ],
])('a configuration file is recorded without its secrets: %j', (text, expected) => {
  const program = () => ({ command: 'db', args: [], files: { a: text }, configFiles: { b: text } });
  expect(describeServers({ program } as unknown as Target, [{ name: 'n1' } as NodeInfo])).toEqual([
    { node: 'n1', command: 'db', files: { a: expected, b: expected } },
  ]);
});
