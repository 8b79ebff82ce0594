/** Checks that a run stores no secret, even if it is killed, and that only its owner can read it. */
import {
  chownSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { listClusters } from '../src/cluster/supervisor/supervisor-client.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const BUILD = '5f3a9c1e7b2d4f6a8c0e1b3d';
const OWNER = process.getuid?.() === 0 ? 4321 : process.getuid?.();
const project = join(testDirectory(), BUILD);
const ENV = {
  BUILD,
  DB_PASSWORD: 'MadeUp1Known',
  BILLING: 'sk_live_MadeUp2x0123456789abcdef',
  QUEUE_URL: 'nats://MadeUp3@127.0.0.1:1',
};

mkdirSync(project);
if (process.getuid?.() === 0) chownSync(project, 4321, 4321);
writeFileSync(join(project, '.env'), 'MAIL_PASSWORD=MadeUp4File\n');
writeFileSync(
  join(project, 'server.mjs'),
  `import { createServer } from 'node:http';
  const { PORT, DB_PASSWORD, BILLING, QUEUE_URL } = process.env;
  console.log(import.meta.filename, DB_PASSWORD, BILLING, QUEUE_URL, 'MadeUp4File');
  console.log('password: MadeUp5Yaml');
  console.log('issued MadeUp6Session');
  createServer(({ method }, response) =>
    response.end(method === 'GET' ? JSON.stringify({ count: 0, settings: [DB_PASSWORD, BILLING, QUEUE_URL] }) : '{"token":"MadeUp6Session"}'),
  ).listen(PORT, '127.0.0.1');`,
);

function fuzz(name: string, assertion: string) {
  const file = join(project, `${name}.hermes.ts`);
  writeFileSync(
    file,
    `import { defineTest } from '${fileURLToPath(new URL('../dist/src/api.js', import.meta.url))}';
    export default defineTest({
      processes: { api: { command: 'node server.mjs' } },
      actions: { add: ({ http, key }) => http.post('/' + key) },
      observe: ({ http, key }) => http.get('/' + key),
      always: { counts: ({ ok, state }) => ${assertion} },
    });`,
  );
  const store = join(project, name);
  const flags = ['--nemesis', 'none', '--time-limit', '60', '--junit', `${store}.xml`];
  return { store, ...start(['fuzz', file, '--store', store, ...flags], ENV) };
}

function expectPrivate(store: string): void {
  const log = readFileSync(join(store, 'latest/nodes/api.log'), 'utf8');
  expect(log).toContain(`${project}/server.mjs *** sk_live_*** nats://***@127.0.0.1:1 ***\n`);
  for (const file of globSync([`${store}/**/*.*`, `${store}.xml`]))
    expect(readFileSync(file, 'utf8'), file).not.toContain('MadeUp');
  const { mode, uid } = statSync(join(store, 'latest'));
  expect([mode & 0o777, uid]).toEqual([0o700, OWNER]);
}

test('the logs and reports of a run have masks, and its paths are intact', async () => {
  const { store, ended } = fuzz('whole', 'state.count >= ok.length');
  expect(await ended).toMatchObject({ code: 1 });
  expect(JSON.stringify(await ended)).toMatch(/^(?!.*MadeUp).*sk_live_\*/);
  for (const flags of [[], ['--markdown']])
    expect(await start(['report', store, ...flags], ENV).ended).toMatchObject({ code: 0 });
  expectPrivate(store);
  for (const name of ['report.html', 'report.md'])
    expect(readFileSync(join(store, 'latest', name), 'utf8')).toContain(`fuzz ${project}/whole`);
  expect(statSync(join(store, 'latest/nodes/api.log')).uid).toBe(OWNER);
});

test('a run that is killed has stored no secret', async () => {
  const { store, child, ended } = fuzz('killed', 'state.count <= ok.length');
  const history = join(store, 'latest/history.jsonl');
  await expect
    .poll(() => existsSync(history) && readFileSync(history, 'utf8'), { timeout: 30_000 })
    .toContain('"token"');
  child.kill('SIGKILL');
  await ended;
  await expect.poll(listClusters, { timeout: 30_000 }).toEqual([]);
  // The server logged this token before a client received it, so the supervisor masks it as it exits.
  await expect
    .poll(() => readFileSync(join(store, 'latest/nodes/api.log'), 'utf8'), { timeout: 30_000 })
    .toContain('issued ***');
  expectPrivate(store);
});

/** Tests a store whose reads return a secret, with a checker that compares them with `expected`. */
function fuzzReads(name: string, expected: string) {
  const target = join(project, `${name}-target.mjs`);
  const workload = join(project, `${name}.mjs`);
  const checker = join(project, `${name}-checker.mjs`);
  writeFileSync(
    target,
    `export default {
      name: 'echo',
      operations: ['read', 'write'],
      ready: async () => {},
      connect: async () => ({ invoke: async ({ f }) => (f === 'read' ? process.env.BILLING : undefined), close: async () => {} }),
    };`,
  );
  writeFileSync(
    checker,
    `export default {
      name: 'reads',
      check: ({ events }) => {
        const wrong = events.find(({ type, f, value }) => type === 'ok' && f === 'read' && value !== ${expected});
        return wrong === undefined ? { valid: true } : { valid: false, anomalies: [{ type: 'wrong-read', why: 'read ' + wrong.value, operations: [wrong.index] }] };
      },
    };`,
  );
  writeFileSync(
    workload,
    `export default { name: 'reads', needs: ['read', 'write'], mix: { read: 1, write: 1 }, init: () => ({}), checks: ['${checker}'], next: (_, { random }) => ({ f: random.pick(['read', 'write']), key: 0, value: 1 }) };`,
  );
  const store = join(project, name);
  const flags = ['--address', '127.0.0.1:1', '--ops', '100', '--store', store];
  return {
    store,
    checker,
    ...start(['fuzz', '--target', target, '--workload', workload, ...flags], ENV),
  };
}

test.each([
  ['equal', 'process.env.BILLING', 0],
  ['different', "'other'", 1],
])('a checker of a secret that is %s has the same verdict later', async (name, expected, code) => {
  const { store, checker, ended } = fuzzReads(name, expected);
  const run = await ended;
  const later = await start(['check', join(store, 'latest'), '--checker', checker], ENV).ended;
  expect([run.code, later.code], JSON.stringify([run, later])).toEqual([code, code]);
  const files = globSync(`${store}/**/*.*`).map((file) => readFileSync(file, 'utf8'));
  expect(JSON.stringify([run, later, files])).not.toContain('MadeUp');
});
