/**
 * Measures the start-up latency of `hermes maelstrom test` and whether it sustains the requested rate with many nodes.
 *
 *     npm run build && node bench/maelstrom.ts [--nodes 25] [--rate 100] [--seconds 10]
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const resolvePath = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

const { values: flags } = parseArgs({
  options: {
    nodes: { type: 'string', default: '25' },
    rate: { type: 'string', default: '100' },
    seconds: { type: 'string', default: '10' },
  },
});

/** An `echo` node that records the time of its first request. */
const ECHO = `#!/usr/bin/env node
const lines = require('node:readline').createInterface({ input: process.stdin });
const { writeFileSync } = require('node:fs');
let asked = false;
lines.on('line', (line) => {
  const { src, dest, body } = JSON.parse(line);
  if (body.type === 'echo' && !asked) writeFileSync(process.env.ASKED_AT, String(Date.now()));
  asked ||= body.type === 'echo';
  const answer = { type: body.type + '_ok', in_reply_to: body.msg_id, echo: body.echo };
  console.log(JSON.stringify({ src: dest, dest: src, body: answer }));
});
`;

const dir = mkdtempSync(join(tmpdir(), 'hermes-bench-'));
const firstRequestFile = join(dir, 'asked-at');

function maelstrom(...args: string[]): { results: { stats: { count: number } } } {
  const argv = [
    resolvePath('../bin/run.js'),
    'maelstrom',
    'test',
    '--json',
    '--store',
    dir,
    ...args,
  ];
  const env = { ...process.env, ASKED_AT: firstRequestFile };
  const options = { env, maxBuffer: 2 ** 28 };
  return JSON.parse(execFileSync(process.execPath, argv, options).toString());
}

try {
  console.log(`Node ${process.version}, ${cpus().length} × ${cpus()[0]?.model}`);
  const echo = join(dir, 'echo.cjs');
  writeFileSync(echo, ECHO, { mode: 0o755 });
  const began = Date.now();
  maelstrom('-w', 'echo', '--bin', echo, '--node-count', '1', '--time-limit', '2', '--rate', '50');
  console.log(`time to first request: ${Number(readFileSync(firstRequestFile)) - began} ms`);

  const { nodes, rate, seconds } = flags;
  const load = ['--node-count', nodes, '--rate', rate, '--time-limit', seconds];
  const program = resolvePath('../examples/maelstrom/broadcast.ts');
  const { results } = maelstrom('-w', 'broadcast', '--bin', program, ...load);
  const requests = results.stats.count - Number(nodes); // Exclude the final read of each node.
  const perSecond = Math.round(requests / Number(seconds));
  console.log(`${nodes} nodes, target ${rate} requests/s: achieved ${perSecond}`);
} finally {
  rmSync(dir, { recursive: true });
}
