/** A user's files are validated before the run, and a run says whether it could have failed. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { fuzz, type FuzzOptions } from '../src/api.ts';
import { type Ended, start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const directory = testDirectory();
const SIM = ['--runtime', 'sim', '--nodes', '3', '--ops', '100'];

function save(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

function run(...args: string[]): Promise<Ended> {
  return start(['fuzz', ...args, '--seed', '1', '--store', directory, '--no-report']).ended;
}

async function explainRejection(options: FuzzOptions): Promise<string> {
  const error = await fuzz({ runtime: 'sim', ops: 100, store: directory, ...options }).catch(
    (thrown) => thrown,
  );
  expect(error.name).toBe('UserError');
  return `${error.message} ${error.hint}`;
}

function workload(name: string, members: string): string {
  const text = `export default {
    name: 'mine', needs: ['read', 'write'], checks: ['linearizable'], mix: {}, init: () => ({ n: 0 }),
    next: (s, { key }) => (++s.n % 2 ? { f: 'write', key, value: s.n } : { f: 'read', key, value: null }),
    ${members}
  };`;
  return save(`${name}.ts`, text);
}

test.each([
  ['checker', "checks: ['linearisable']", /unknown checker "linearisable".*Did you mean linear/s],
  ['model', "model: 'regster'", /unknown model "regster"/],
  ['final', 'final: []', /"final" of the workload must be a function/],
  ['throws', 'update(s) { s.missing.n++; }', /throws\.ts:4: the workload's update\(\) threw TypeE/],
  ['async', 'async next() {}', /next\(\) returned a promise/],
])('a workload with a wrong %s ends the command', async (name, members, message) => {
  expect(await explainRejection({ workload: workload(name, members) })).toMatch(message);
});

test('the command reports an exception with its line', async () => {
  const { code, stderr } = await run(...SIM, '--workload', workload('late', 'final: () => nil'));
  expect(stderr).toMatch(/late\.ts:4: the workload's final\(\) threw\s+ReferenceError/);
  expect(code).toBe(254);
});

test('a misspelled member is named in the summary', async () => {
  // The faults would outlast these few operations, and the reason for the weak pass would displace the note.
  const file = workload('typo', 'updat() {}, helper: 1');
  const { stdout } = await run(...SIM, '--nemesis', 'none', '--workload', file);
  expect(stdout).toMatch(/"updat" of the\s+workload\s+is\s+ignored;\s+did\s+you\s+mean\s+"update"/);
  expect(stdout).not.toContain('helper');
});

test.each(
  [
    ["[{ kind: 'partiton', atNs: 0, forNs: 1 }]", /fault 1: unknown kind "partiton".*partition/s],
    ["[{ kind: 'pause', atNs: 0, forNs: 1, nodes: ['n7'] }]", /unknown node "n7"/],
    ["[{ kind: 'pause', atNs: 0, forMs: 1 }]", /Rename "forMs" to "forNs"/],
    ['missing()', /\.ts:1: the nemesis's schedule\(\) threw ReferenceError/],
  ].map((row, i) => [...row, i] as [string, RegExp, number]),
)('the schedule %s is rejected', async (faults, message, i) => {
  const text = `export default { name: 'mine', schedule: () => ${faults} };`;
  expect(await explainRejection({ nemesis: [save(`faults-${i}.ts`, text)] })).toMatch(message);
});

test('fuzz({ target }) selects the target, which gets no operation that it does not declare', async () => {
  const target = save(
    'ids.ts',
    `const counters = new Map();
    export default {
      name: 'ids', operations: ['add'], usualWorkload: 'unique-ids', ready: async () => {},
      connect: async () => ({
        async invoke({ f, key }) {
          if (f !== 'add') throw new Error('undeclared');
          return counters.set(key, (counters.get(key) ?? 0) + 1).get(key);
        },
        close: async () => {},
      }),
    };`,
  );
  const options = { target, address: '127.0.0.1:1', ops: 100, skipInitialCheck: true };
  const { verdict } = await fuzz({ ...options, store: directory });
  expect(verdict).toMatchObject({ valid: true, operations: 100 });
});

/** Starts a store whose keys can only be created. If it is racy, it writes some time after its check. */
async function createOnlyStore(isRacy: boolean): Promise<string[]> {
  const values = new Map<string, string>();
  const server = createServer(async ({ method, url = '' }, response) => {
    const [key = '', value = ''] = url.split('?');
    if (method === 'GET')
      return response.writeHead(values.has(key) ? 200 : 404).end(values.get(key));
    if (values.has(key)) return response.writeHead(409).end();
    if (isRacy) await sleep(2);
    values.set(key, value);
    return response.end();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const template = {
    read: { get: '/{key}', absent: 404 },
    create: { put: '/{key}?{value}', mismatch: 409 },
  };
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return ['--address', address, '--client', save('create.json', JSON.stringify(template))];
}

test('a template with create gets fresh keys, on which its race shows', async () => {
  const { code, stdout } = await run(...(await createOnlyStore(true)), '--ops', '400', '-v');
  expect(stdout).toMatch(/\n {2}updates +\d\d+ succeeded, of which [1-9]\d* contended/);
  expect(code).toBe(1);
});

test('a run with few updates or without any is unknown', async () => {
  const flags = [...(await createOnlyStore(false)), '--ops', '300'];
  const few = await run(...flags, '--ops-per-key', '0');
  expect(few.stdout).toMatch(/^\? unknown +only 2 updates/);
  expect(few.code).toBe(2);
  const none = await run(...flags, '--mix', 'read=1');
  expect(none.stdout).toMatch(/^\? unknown +No operation changed any data/);
  expect(none.code).toBe(2);
});

test.each([
  ['queue', 'amqp://127.0.0.1', 'total-queue'],
  ['bank', 'postgres://app@127.0.0.1/shop', 'bank'],
])('the plan of the workload %s says what it expects', async (name, address, check) => {
  const { stdout } = await run('--address', address, '--workload', name, '--print-plan');
  expect(stdout).toContain(`expects ${check} (`);
});

test('a client may read 0 from a counter that no add has reached', async () => {
  const options = { nodes: 1, ops: 100, concurrency: 1, nemesis: ['none'], seed: 1 };
  const { verdict } = await fuzz({
    ...options,
    target: 'examples/counter/target.ts',
    store: directory,
  });
  expect(verdict.valid).toBe(true);
});
