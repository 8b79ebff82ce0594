/** Runs a user's target, whose server keeps its data under relative paths, through the built command. */
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join, relative } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { type Ended, start } from '../src/cli/start.case.ts';
import { netnsSkipReason, usePrivateStateDirectory } from '../src/cluster/lab.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const dir = testDirectory();
const target = join(dir, 'target.mjs');
const calls = join(dir, 'calls');
const canMount =
  (await netnsSkipReason()) === undefined && process.getuid?.() === 0 && existsSync('/dev/fuse');
const POLL = { timeout: 60_000, interval: 20 };

/**
 * The server exits unless it runs in its data directory, so that it never writes anywhere else. It never syncs, and it
 * appends, because a file that was truncated becomes durable when it is closed.
 */
const SERVER = `
  const [host, port, dataDir] = process.argv.slice(1);
  assert.deepEqual([process.cwd(), process.env.PWD], [fs.realpathSync(dataDir), dataDir]);
  http.createServer((request, response) => {
    const [, key, value] = request.url.split('/');
    if (value) fs.appendFileSync(key, ' ' + value);
    response.end((fs.existsSync(key) && fs.readFileSync(key, 'utf8').split(' ').at(-1)) || 'null');
  }).listen(port, host);`;

/** `apply` always times out, and its request arrives just before that, or just after an `undo` that was sent meanwhile. */
writeFileSync(
  target,
  `import { appendFileSync } from 'node:fs';
  const ask = async ({ host, port }, path, signal) => (await fetch(\`http://\${host}:\${port}/\${path}\`, { signal })).json();
  const log = (call) => appendFileSync(${JSON.stringify(calls)}, call + ' ');
  let deliver = () => {};
  const faults = {
    async apply(node, fault, signal) {
      log('send');
      await new Promise((resolve) => signal.addEventListener('abort', (deliver = resolve)));
      log('apply');
      throw new Error('timeout');
    },
    undo: async () => (log('undo'), deliver(), {}),
  };
  export default {
    name: 'files',
    operations: ['read', 'write'],
    ports: [],
    ...(process.env.HOOKS && { faults }),
    program: ({ listen, dataDir }) => ({
      command: process.env.SERVER_COMMAND ?? process.execPath,
      args: ['-e', ${JSON.stringify(SERVER)}, listen.host, String(listen.port), dataDir],
    }),
    ready: (node, signal) => ask(node, 'ready', signal),
    connect: async (node) => ({
      invoke: ({ f, key, value }, signal) => ask(node, \`key-\${key}/\${f === 'write' ? value : ''}\`, signal),
      close: async () => {},
    }),
  };`,
);
mkdirSync(join(dir, 'bin'));
symlinkSync(process.execPath, join(dir, 'bin/own-server'));
const relativeBin = relative('/', join(dir, 'bin'));

function hermes(line: string, env: Record<string, string> = {}): Promise<Ended> {
  return start(line.split(' '), env).ended;
}

const FUZZ = `fuzz --target ${target} --nodes 1 --seed 1 --store ${join(dir, 'runs')}`;

test.each([
  ['a relative command', { SERVER_COMMAND: `./${relativeBin}/own-server` }],
  [
    'a relative entry of PATH',
    { SERVER_COMMAND: 'own-server', PATH: [relativeBin, process.env['PATH']].join(delimiter) },
  ],
])('a node starts in its data directory, and %s is still found', async (_, env) => {
  const ended = await hermes(`${FUZZ} --runtime process --nemesis none --ops 100`, env);
  expect(ended.code, ended.stdout + ended.stderr).toBe(0);
});

test.skipIf(!canMount)(
  'a power loss discards unsynced files that have relative paths (nightly)',
  async () => {
    // A drawn power loss may be torn, and so keep the files.
    const power = { kind: 'power', shape: 'one', nodes: ['n1'], atNs: 3e9, forNs: 1e8 };
    const nemesis = join(dir, 'power.mjs');
    const schedule = `() => [${JSON.stringify(power)}]`;
    writeFileSync(nemesis, `export default { name: 'power', schedule: ${schedule} };`);
    const load = '--keys 30 --ops-per-key 0 --rate 100 --time-limit 6';
    const ended = await hermes(`${FUZZ} --runtime netns --nemesis ${nemesis} ${load}`);
    expect(ended.stdout + ended.stderr).toContain('no order of its operations');
  },
);

test('a repeated request does not apply a fault after it has been healed', async () => {
  onTestFinished(async () => {
    await hermes('cluster down');
  });
  const read = (): string => readFileSync(calls, 'utf8');
  const env = { HOOKS: '1' };
  for (const line of [`up --target ${target} --nodes 1`, 'fault disk:slow n1', 'heal']) {
    const ended = await hermes(`cluster ${line}`, env);
    expect(ended.code, ended.stdout + ended.stderr).toBe(0);
  }
  // The first request has timed out, so the undo is repeated.
  await expect.poll(read, POLL).toMatch(/^(send apply )+undo undo $/);
});
