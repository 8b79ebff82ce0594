import { execFileSync } from 'node:child_process';
import { statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { redact } from '../../base/secrets.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { Target } from '../target.ts';
import { configureTarget, listArguments } from './configure-target.ts';
import { buildNodeCommands, describeServers } from './node-commands.ts';
import type { NodeInfo } from './node-info.ts';
import type { StartOptions } from './program.ts';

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

test('a configuration file follows the settings at every start, and is written only if it differs', () => {
  const dataDir = testDirectory();
  const target = {
    name: 'db',
    program: (_: NodeInfo, { settings }: StartOptions) => ({
      command: 'cat',
      args: ['etc/db.conf', 'copy'],
      configFiles: { 'etc/db.conf': `it's $1 ${settings?.['size'] ?? '%s'}\n\n` },
      before: [['cp', 'etc/db.conf', 'copy']],
    }),
  } as unknown as Target;
  const run = (args: readonly string[]): string => {
    const info = { name: 'n1', dataDir } as NodeInfo;
    const { again } = buildNodeCommands(configureTarget(target, { args }), info, ['n1']);
    return execFileSync(again.command, again.args, { encoding: 'utf8' });
  };
  expect(run(listArguments({ settings: { size: 5 } }))).toBe("it's $1 5\n\nit's $1 5\n\n");
  expect(run([])).toBe("it's $1 %s\n\nit's $1 5\n\n");
  const file = join(dataDir, 'etc/db.conf');
  utimesSync(file, 0, 0);
  run([]);
  expect(statSync(file).mtimeMs).toBe(0);
});

test('a misspelled configFiles is rejected', () => {
  const target = { name: 'db', program: () => ({ command: 'db', args: [], configFile: {} }) };
  expect(() => buildNodeCommands(target as unknown as Target, {} as NodeInfo, [])).toThrow(
    'did you mean "configFiles"?',
  );
});

function buildWithFiles(configFiles: object): void {
  const target = { name: 'db', program: () => ({ command: 'db', args: [], configFiles }) };
  buildNodeCommands(target as unknown as Target, { dataDir: '/data' } as NodeInfo, []);
}

test.each([
  ['../shared.conf', '', "not a file in the node's data directory"],
  ['conf/../../shared.conf', '', "not a file in the node's data directory"],
  ['/etc/db.conf', '', "not a file in the node's data directory"],
  ['', '', "not a file in the node's data directory"],
  ['conf/', '', "not a file in the node's data directory"],
  ['object.json', { port: 1 }, 'is not text'],
  ['binary', 'a\0b', 'is not text'],
  ['large', 'x'.repeat(140_000), 'exceed the limit'],
])('the configuration file "%s" is rejected', (name, content, message) => {
  expect(() => buildWithFiles({ [name]: content })).toThrow(message);
});

test('the secrets of a configuration file are masked wherever the server repeats them', () => {
  buildWithFiles({
    '..a.json': '{"admin_password":"Tr0ub4dor-a","password":"postgres"}',
    '-b c.conf': 'requirepass "Tr0ub4dor-b"\npassword_encryption = scram-sha-256\n',
    'c.yaml': 'peer: db://app:Tr0ub4dor-c@n2',
    'd.pem': '-----BEGIN PRIVATE KEY-----\nMHcCAQEEIB7x\n-----END PRIVATE KEY-----\n',
  });
  expect(redact('Tr0ub4dor-a Tr0ub4dor-b Tr0ub4dor-c MHcCAQEEIB7x postgres scram-sha-256')).toBe(
    '*** *** *** *** postgres scram-sha-256',
  );
});
