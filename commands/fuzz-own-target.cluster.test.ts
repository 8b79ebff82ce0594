/** Targets as users write them get the right verdict from the built command. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { start } from '../src/cli/start.case.ts';

// Socket paths have a short length limit, so this is not the usual temporary directory.
const directory = mkdtempSync('/tmp/hermes-own-');
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** The clients keep the data, so no fault reaches it. `members` may replace any member, and use `serve`. */
const target = (members: string): string => `
  import { setTimeout as sleep } from 'node:timers/promises';
  const data = new Map();
  const serve = (node, refuses) => ({
    async invoke({ f, key, value }) {
      await sleep(1);
      if (refuses) return { type: 'fail', error: 'not the leader' };
      if (f === 'read' || f === 'fetch') return data.get(key) ?? null;
      data.set(key, value);
    },
    async close() {},
  });
  export default {
    name: 'own',
    operations: ['read', 'write', 'fetch', 'store'],
    usualNodes: 1,
    ports: [],
    program: () => ({ command: 'sleep', args: ['300'] }),
    async ready() {},
    connect: async (node) => serve(node),
    ${members}
  };`;
const FOLLOWERS = "usualNodes: 3, connect: async (node) => serve(node, node.name !== 'n2'),";

async function fuzz(members: string, ...flags: string[]) {
  const own = mkdtempSync(join(directory, 'run-'));
  writeFileSync(join(own, 'target.mjs'), target(members));
  const args = ['--target', join(own, 'target.mjs'), '--store', own, '--runtime', 'process'];
  const { code, stdout, stderr } = await start(['fuzz', '--seed', '1', ...args, ...flags], {
    HERMES_STATE: directory,
  }).ended;
  return { code, text: `${stdout}${stderr}`.replaceAll(/\s+/g, ' ') };
}

test('a system whose followers refuse requests passes with leaderOnly', async () => {
  const flags = ['--nemesis', 'none', '--ops', '200'];
  const { code, text } = await fuzz(`${FOLLOWERS} leaderOnly: true`, ...flags, '--verbose');
  expect(text).toMatch(/^✔ valid .* 15 clients/);
  expect(text).toContain('not the leader');
  expect(code).toBe(0);
});

test('without leaderOnly, the verdict names the followers and the member', async () => {
  const { code, text } = await fuzz(FOLLOWERS, '--nemesis', 'none', '--ops', '100');
  expect(text).toMatch(/^\? unknown n1 and n3 rejected every request from the start/);
  expect(text).toContain('add leaderOnly: true to its target');
  expect(text).not.toContain('faults were healed');
  expect(code).toBe(2);
});

test('a kill that does not stop the updates of a custom workload gives unknown', async () => {
  const workload = join(directory, 'load.mjs');
  const source = `export default {
    name: 'load', needs: ['fetch', 'store'], checks: ['stats'], mix: {}, init: () => ({}), final: () => [],
    next: (_, { key, random }) => ({ f: random.pick(['fetch', 'store']), key, value: 1 }),
    isUpdate: ({ f }) => f === 'store',
  };`;
  writeFileSync(workload, source);
  const flags = ['--workload', workload, '--nemesis', 'kill:all', '--rate', '200'];
  const { code, text } = await fuzz('', ...flags, '--time-limit', '5');
  expect(text).toContain('completed an update (store) while all nodes were down');
  expect(text).toMatch(/faults 0 of \d+ took effect/);
  expect(code).toBe(2);
});

test('a login may take longer than a second', async () => {
  const connect = 'connect: (node, signal) => sleep(2200, serve(node), { signal })';
  const { code, text } = await fuzz(connect, '--nemesis', 'none', '--ops', '100');
  expect(text).toMatch(/^✔ valid/);
  expect(text).not.toMatch(/connect|initial check got no response/);
  expect(code).toBe(0);
});

test('a run whose logins never finish ends with that error (nightly)', async () => {
  const flags = ['--nemesis', 'none', '--time-limit', '3600'];
  const { code, text } = await fuzz('connect: () => new Promise(() => {})', ...flags);
  expect(text).toContain('No client could connect: the login timed out after 10 s');
  expect(code).toBe(2);
});
