/** Tests the REPL in process, against a control socket and one echoing replica. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import { Rpc } from '../../cluster/control/rpc.ts';
import { runRepl, type ReplResult } from './repl.ts';

let state: string;
let servers: Server[];
let targetKind: string;

beforeEach(async () => {
  // Socket paths have a short length limit.
  state = mkdtempSync('/tmp/hermes-r-');
  process.env['HERMES_STATE'] = state;
  targetKind = 'replica';
  mkdirSync(join(state, 'lab'));
  servers = [
    await listen(join(state, 'lab', 'control.sock'), (socket) => {
      new Rpc(socket, socket, describe);
    }),
    await listen(join(state, 'lab', 'n1.sock'), (socket) =>
      socket.on('data', (chunk: Buffer) => {
        for (const request of chunk.toString().split('*').slice(1))
          socket.write(
            request.includes('HERMES') ? bulk('{"state":"serving","epoch":3}') : bulk('here'),
          );
      }),
    ),
  ];
});
afterEach(() => {
  for (const server of servers) server.close();
  delete process.env['HERMES_STATE'];
  rmSync(state, { recursive: true });
});

function describe(op: string): unknown {
  expect(op).toBe('describe');
  const nodes = ['n1', 'n2'].map((name) => ({ name, socket: join(state, 'lab', `${name}.sock`) }));
  return { name: 'lab', target: { kind: targetKind, path: './mine.ts', name: 'other' }, nodes };
}

function bulk(value: string): string {
  return `$${value.length}\r\n${value}\r\n`;
}

function listen(path: string, onSocket: Parameters<typeof createServer>[1]): Promise<Server> {
  const server = createServer(onSocket);
  return new Promise((resolve) => server.listen(path, () => resolve(server)));
}

/** Sends the next keystrokes each time a prompt appears. */
async function atTerminal(
  keys: readonly string[],
  meanwhile?: (input: PassThrough) => Promise<void>,
): Promise<{ shown: string; result: ReplResult }> {
  const input = Object.assign(new PassThrough(), { isTTY: true });
  const output = Object.assign(new PassThrough(), { isTTY: true });
  const left = [...keys];
  let shown = '';
  output.on('data', (chunk: Buffer) => {
    shown += chunk.toString();
    // Waits for the prompt and the cursor movement that follows it.
    // eslint-disable-next-line no-control-regex
    if (/> \x1b\[\d+G$/.test(shown)) for (const key of left.shift() ?? '') input.write(key);
  });
  const [result] = await Promise.all([
    runRepl({ cluster: 'lab', node: undefined, json: false, input, output }),
    meanwhile?.(input),
  ]);
  return { shown, result };
}

test('prints replies but no prompt for piped input', async () => {
  const input = new PassThrough();
  const output = new PassThrough();
  input.end('r k\nconnect n2\n');
  const result = await runRepl({ cluster: 'lab', node: 'n1', json: false, input, output });
  expect(result).toMatchObject({
    cluster: 'lab',
    understood: true,
    lines: [{ line: 'r k', reply: 'here' }, { line: 'connect n2' }],
  });
  expect(await text(output.end())).toMatch(/^"here"\n\(n2 is unreachable: .*\)\n$/);
});

test('prints nothing with --json', async () => {
  const input = new PassThrough();
  const output = new PassThrough();
  input.end('r k\nnonsense\n');
  const result = await runRepl({ cluster: 'lab', node: undefined, json: true, input, output });
  expect(result).toMatchObject({
    understood: false,
    lines: [{ reply: 'here' }, { error: expect.any(String) }],
  });
  expect(output.read()).toBeNull();
});

test('runs cluster subcommands as child processes, which Ctrl-C stops', async () => {
  const [node = '', started = ''] = process.argv;
  const script = join(state, 'hermes.mjs');
  writeFileSync(
    script,
    `import { writeFileSync } from 'node:fs';
     process.on('SIGINT', (signal) => {
       writeFileSync('${state}/signal', signal);
       process.exit(130);
     });
     writeFileSync('${state}/args', process.argv.slice(2).join(' '));
     if (process.argv.includes('--watch')) setTimeout(() => process.exit(1), 20_000);`,
  );
  try {
    process.argv.splice(0, 2, node, script);
    const input = new PassThrough();
    input.end('partition n1 / n2\nquit\nr k\n');
    const result = await runRepl({
      cluster: 'lab',
      node: 'n2',
      json: true,
      input,
      output: new PassThrough(),
    });
    expect(readFileSync(join(state, 'args'), 'utf8')).toBe('cluster partition n1 / n2 --name lab');
    expect(result.lines).toEqual([{ node: 'n2', line: 'partition n1 / n2' }]);
    rmSync(join(state, 'args'));
    await atTerminal(['status --watch\r', 'q\r'], async (typing) => {
      await expect.poll(() => existsSync(join(state, 'args')), { timeout: 5_000 }).toBe(true);
      typing.write('\x03');
    });
    expect(readFileSync(join(state, 'signal'), 'utf8')).toBe('SIGINT');
  } finally {
    process.argv.splice(0, 2, node, started);
  }
});

test('supports the prompt, completion, type-ahead and quit on a terminal', async () => {
  const { shown, result } = await atTerminal(['rea\tk\r', 'r a\rr b\r', 'q\r']);
  expect(shown).toContain('n1 view 3> ');
  expect(result.lines.map(({ line }) => line)).toEqual(['read k', 'r a', 'r b']);
  expect(readFileSync(join(state, 'repl-history'), 'utf8')).toBe('read k\nr a\nr b\nq\n');
});

test('Ctrl-C discards the line, arrow keys recall earlier lines, and Ctrl-D exits', async () => {
  await atTerminal(['r old\r', 'q\r']);
  const { shown, result } = await atTerminal(['garb\x03', '\x1b[A\x1b[A\r', '\x04']);
  expect(shown).toContain('^C');
  expect(result.lines.map(({ line }) => line)).toEqual(['r old']);
  expect(result.understood).toBe(true);
  expect(shown.endsWith('\n')).toBe(true);
});

test('reports an unknown node, and a system that does not speak RESP', async () => {
  const streams = { json: false, input: new PassThrough(), output: new PassThrough() };
  const send = (node: string): Promise<unknown> => runRepl({ cluster: 'lab', node, ...streams });
  await expect(send('n7')).rejects.toThrow(
    new UserError('the cluster lab has no node n7.', 'Its nodes are n1, n2.'),
  );
  targetKind = 'module';
  await expect(send('n1')).rejects.toThrow('runs ./mine.ts');
  targetKind = 'other';
  await expect(send('n1')).rejects.toThrow('runs other');
});
