/** The default faults outlast a lease, and a pass says if they caused no failover. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const directory = testDirectory();

/** A lock service whose leases last a second, with a client that renews them but never learns of a loss. */
const LOCKS = `
const SERVER = \`
  const locks = new Map();
  require('node:http').createServer((request, response) => {
    const [, f, key, owner] = request.url.split('/');
    const holder = locks.get(key)?.until > Date.now() ? locks.get(key).owner : undefined;
    const ok = f === 'acquire' ? holder === undefined : holder === owner;
    if (ok) locks.set(key, { owner, until: f === 'release' ? 0 : Date.now() + 1000 });
    response.end(String(ok));
  }).listen(Number(process.argv[2]), process.argv[1]);\`;
const send = async ({ host, port }, path, signal) =>
  (await fetch(\`http://\${host}:\${port}/\${path}\`, { signal })).json();
export default {
  name: 'locks', operations: ['acquire', 'release'], usualNodes: 1, usualWorkload: 'lock',
  program: ({ listen }) => ({ command: process.execPath, args: ['--eval', SERVER, listen.host, String(listen.port)] }),
  ready: async (node, signal) => void (await send(node, 'ready', signal)),
  async connect(node) {
    const owner = Math.random();
    let renewal;
    return {
      async invoke({ f, key }, signal) {
        clearInterval(renewal);
        if (!(await send(node, \`\${f}/\${key}/\${owner}\`, signal))) return { type: 'fail', error: 'held' };
        if (f === 'acquire') renewal = setInterval(() => send(node, \`renew/\${key}/\${owner}\`).catch(() => {}), 100);
      },
      close: async () => clearInterval(renewal),
    };
  },
};`;

test.each([1, 2, 3])('the pauses of seed %i outlast a lease of one second', async (seed) => {
  const target = join(directory, 'locks.ts');
  writeFileSync(target, LOCKS);
  const flags = `--nemesis pause:all --stop-on-violation --seed ${seed}`.split(' ');
  const { code, stdout } = await start(['fuzz', '--target', target, ...flags, '--store', directory])
    .ended;
  expect(stdout).toMatch(/^✘ invalid/);
  expect(code).toBe(1);
});

test('a partition of the leader that is too short for an election is a weak pass', async () => {
  const flags = '--nodes 3 --nemesis partition:leader --failover 0.15 --time-limit 3 -v'.split(' ');
  const { code, stdout } = await start(['fuzz', '--target', 'etcd', ...flags, '--store', directory])
    .ended;
  expect(stdout).toMatch(/\n {2}weak +the leader never changed.*--failover/s);
  expect(stdout).toMatch(/\n {2}leader +never changed\n/);
  expect(code).toBe(0);
});
