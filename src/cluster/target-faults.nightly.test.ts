/** Runs targets whose servers are hard to reach through the built command. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../cli/start.case.ts';
import { testDirectory } from '../history/directory.case.ts';
import type { Results } from '../runner/run/results/results.ts';
import { findProcesses, usePrivateStateDirectory } from './lab.case.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const dir = testDirectory();
const server = join(dir, 'server.cjs');

writeFileSync(
  server,
  `const values = {};
  const [host, ...ports] = process.argv.slice(2);
  for (const port of ports)
    require('node:http').createServer(async (request, response) => {
      const { f, key, value } = await require('node:stream/consumers').json(request).catch(() => ({}));
      if (f === 'write') values[key] = value;
      response.end(JSON.stringify(values[key] ?? null));
    }).listen(Number(port), host);`,
);

/** Tests an in-memory register. `members` is the source of the members that differ. */
async function fuzz(members: string, flags: string): Promise<Results> {
  const file = join(dir, 'target.mjs');
  writeFileSync(
    file,
    `const send = (port, op, signal) =>
      fetch('http://127.0.0.1:' + port, { method: 'POST', body: JSON.stringify(op), signal }).then((response) => response.json());
    const refused = (error) => error.cause?.code === 'ECONNREFUSED' ? { type: 'fail', error: 'refused' } : Promise.reject(error);
    const launch = (script) => ({ name, places }) => {
      const { host, ports } = places.find((place) => place.name === name);
      return { command: 'sh', args: ['-c', script, 'sh', process.execPath, ${JSON.stringify(server)}, host, String(ports.client), String(ports.peer)] };
    };
    export default {
      name: 'register', operations: ['read', 'write'], usualNodes: 1, ports: ['peer'],
      program: launch('exec "$@"'),
      ready: ({ port }, signal) => send(port, {}, signal),
      connect: async ({ places }) => ({ invoke: (op, signal) => send(places[0].ports.client, op, signal).catch(refused), close: async () => {} }),
      ${members}
    };`,
  );
  const argv = ['fuzz', '--target', file, '--store', dir, '--seed', '1', '--json'];
  const { stdout, stderr } = await start([...argv, ...flags.split(' ')]).ended;
  expect(stdout, stderr).toContain('"valid"');
  return JSON.parse(stdout) as Results;
}

test.each(['process', 'netns'])('%s: a kill loses the memory of a daemon', async (runtime) => {
  const program = `program: launch('(setsid env -i "$@" &); exec sleep 600')`;
  const results = await fuzz(program, `--runtime ${runtime} --nemesis kill:all --time-limit 4`);
  expect(results.valid).toBe(false);
  expect(results.errors[0]?.error).toBe('refused');
  expect(findProcesses(server)).toEqual([]);
});

test('a pause of nodes whose server runs elsewhere is not effective', async () => {
  const members = `
    program: () => ({ command: 'sleep', args: ['600'] }),
    ready: async () => {},
    connect: async () => ({
      invoke: async ({ f, key, value }) => (f === 'read' ? globalThis['key' + key] : void (globalThis['key' + key] = value)),
      close: async () => {},
    })`;
  const results = await fuzz(members, '--nemesis pause --time-limit 5');
  expect(results.faults).toContainEqual(expect.objectContaining({ bitten: false }));
  expect(JSON.stringify([results.why, results.weak])).toContain('while all nodes were paused');
});

test('a node that joins gets the named ports', async () => {
  const members = `members: { join: ({ places }, signal) => send(places.at(-1).ports.peer, {}, signal), leave: async () => {} }`;
  const results = await fuzz(members, '--nodes 3 --nemesis member:join --time-limit 5');
  expect(results.valid).toBe(true);
});
