/** Tests that neither a restricted machine nor a slow or stalled system yields a plain pass. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { interruptAt, start } from '../src/cli/start.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import type { HuntResult } from '../src/search/hunt/hunt-result.ts';

const dir = testDirectory();
const store = join(dir, 'histories');
const env = { CI: '1', HERMES_STATE: join(dir, 'state') };

/** The limit belongs to the nested user namespace, so the machine's own setting does not change. */
const WITHOUT_NAMESPACES = [
  ...'--user --map-user=1234 --map-group=1234 --keep-caps sh -c'.split(' '),
  'echo 0 >/proc/sys/user/max_user_namespaces && exec setpriv --inh-caps=-all --ambient-caps=-all "$@"',
  'sh',
];

async function runRestricted(command: string, more = {}): Promise<Record<string, unknown>> {
  const argv = [process.execPath, 'bin/run.js', ...command.split(' '), '--json', '--store', store];
  const options = { env: { ...env, ...more } };
  return JSON.parse((await execa('unshare', [...WITHOUT_NAMESPACES, ...argv], options)).stdout);
}

const skipsPartition = (remedy: string) => ({
  skipped: expect.arrayContaining([
    { kind: 'partition', reason: expect.stringMatching(`namespaces are unavailable .*${remedy}`) },
  ]),
});

test('without namespaces, a pass of etcd is weak and recommends Docker', async () => {
  expect(await runRestricted('fuzz --target etcd --seed 1 --time-limit 8')).toMatchObject({
    valid: true,
    knobs: expect.arrayContaining([expect.stringMatching(/^--snapshot-count=/)]),
    weak: true,
    weakReason: expect.stringMatching(/no partition could be injected .*use --runtime docker/),
    untested: expect.arrayContaining(['partition']),
    ...skipsPartition('use --runtime docker'),
  });
});

test.each([
  ['no engine responds', '', { DOCKER_HOST: `unix://${dir}/absent.sock` }],
  ['the executable is local', ' --bin /usr/bin/etcd', {}],
])('the remedy is to allow namespaces if %s (nightly)', async (_, flags, more) => {
  expect(await runRestricted(`fuzz --target etcd --print-plan${flags}`, more)).toMatchObject(
    skipsPartition('sysctl'),
  );
});

/** Keeps its registers in memory, and rejects every operation once it has received a large value. */
const SERVER = `
const data = {};
let hasStalled = false;
const server = require('node:http').createServer((request, response) => {
  let body = '';
  request.on('data', (chunk) => (body += chunk)).on('end', () => {
    const { f, key, value } = JSON.parse(body);
    if (body.length > 2000 && !hasStalled) console.log('stalled'), (hasStalled = true);
    if (f === 'write') data[key] = value;
    response.end(hasStalled && f ? '' : JSON.stringify(data[key] ?? null));
  });
});
setTimeout(() => server.listen(process.argv[2], process.argv[1]), process.argv[3]);`;

async function hunt(members: object, startMs: number, flags: string): Promise<HuntResult> {
  const target = join(dir, `target-${startMs}.mjs`);
  writeFileSync(
    target,
    `const call = ({ host, port }, op, signal) =>
      fetch('http://' + host + ':' + port, { method: 'POST', body: JSON.stringify(op), signal }).then((r) => r.json());
    export default {
      ...${JSON.stringify(members)}, name: 'memory', operations: ['read', 'write'], usualNodes: 1, ports: [],
      program: ({ places: [{ host, ports }] }) =>
        ({ command: process.execPath, args: ['-e', ${JSON.stringify(SERVER)}, host, String(ports.client), '${startMs}'] }),
      ready: (node, signal) => call(node, {}, signal),
      connect: async (node) => ({ invoke: (op, signal) => call(node, op, signal), close: async () => {} }),
    };`,
  );
  const common = `hunt --target ${target} --store ${store} --jobs 1 --seed 1 --for 10m --json -v`;
  const started = start(`${common} ${flags}`.split(' '), env);
  // The hunt ends with its first run, so that the machine's speed does not matter.
  const { stdout } = await interruptAt(started, /^(?:passed|failed|suspect|wasted)/m);
  return JSON.parse(stdout) as HuntResult;
}

test('the first cluster of a hunt gets faults (nightly)', async () => {
  const { valid, coverage } = await hunt({ survives: { data: 'disk' } }, 2000, '--no-shrink');
  expect(valid).toBe(false);
  expect(Object.keys(coverage.features.fault ?? {})).toContain('kill:all');
});

test('a hunt keeps the logs and the command of a system that stops responding (nightly)', async () => {
  const flags = '--nemesis none --time-limit 1 --value-size 25000';
  const { valid, groups } = await hunt({ maxValueBytes: 100_000 }, 0, flags);
  expect([valid, groups]).toMatchObject([
    'unknown',
    [{ status: 'suspect', signature: 'no-response' }],
  ]);
  const { why, again, dir: kept = '' } = groups[0]?.examples[0] ?? {};
  expect(why).toContain('values of 25,000 bytes');
  expect(again).toContain('--value-size 25000');
  expect(readFileSync(join(kept, 'nodes/n1.log'), 'utf8')).toContain('stalled');
});
