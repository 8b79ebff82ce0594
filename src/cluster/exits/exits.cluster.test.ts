/** Runs the built command on stores whose nodes exit. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { start } from '../../cli/start.case.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { usePrivateStateDirectory } from '../lab.case.ts';
import { changeMembers } from '../member-faults.case.ts';
import { NETNS } from '../netns/addresses.ts';
import { findTool } from '../netns/tool.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());
const dir = testDirectory();

test('a programming error after a removal is a crash', async () => {
  const { valid, anomalies } = await changeMembers(dir, ['has-bug'], { shape: 'leave' });
  expect([valid, anomalies[0]?.why]).toEqual([false, expect.stringContaining('TypeError')]);
});

test('another exception makes the pass weak, and is quoted without its secret', async () => {
  const results = await changeMembers(dir, ['throws'], { shape: 'leave' });
  const text = 'n2 exited during a change of its membership (code 1): "Error: removed with ***"';
  expect(results, results.why).toMatchObject({
    valid: true,
    excusedExits: [{ text, count: 1, weak: true }],
  });
  expect(results.weakReason).toContain(text);
  const report = readFileSync(join(dir, 'latest/report.html'), 'utf8');
  expect(report).toMatch(/<h1>.*\(weak\)<\/h1>[^]*<dt>exits<\/dt>/);
  for (const file of ['results.json', 'events.jsonl'])
    expect(readFileSync(join(dir, 'latest', file), 'utf8')).not.toContain('correct-horse');
});

const DISCONNECT = { kind: 'disconnect', shape: 'one', links: [['n2', 'n1']] } as const;

test('a node that only listens and handles the errors of a network survives a disconnect', async () => {
  expect(await changeMembers(dir, ['handles-resets'], DISCONNECT)).toMatchObject({
    valid: true,
    faults: [{ bitten: true }],
  });
});

test('without a working Perl, its exit makes the run unknown', async () => {
  const tools = testDirectory();
  // Perl fails only on n2. If n1 aborted its socket too, its reset could arrive first.
  const script = `#!/bin/sh
    input=$(cat)
    case "$input" in "src ${NETNS.node('n2')}:"*) exit 127;; esac
    echo "$input" | ${findTool('perl')} "$@"`;
  writeFileSync(join(tools, 'perl'), script, { mode: 0o755 });
  vi.stubEnv('PATH', `${tools}:${process.env['PATH']}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await changeMembers(dir, ['handles-resets'], DISCONNECT)).toMatchObject({
    valid: 'unknown',
    reason: 'aborted-socket',
    why: expect.stringMatching(/ECONNABORTED.*n2 exited unexpectedly/),
  });
});

/** Runs a store whose node ends its first incarnation with `exit` at its hundredth request. */
function fuzz(exit: string, mayExit: string) {
  const files = testDirectory();
  const prelude = `{
    const marker = ${JSON.stringify(join(files, 'exited'))};
    let requests = 0;
    require('node:diagnostics_channel').subscribe('http.server.request.start', () => {
      if (++requests !== 100 || require('node:fs').existsSync(marker)) return;
      require('node:fs').writeFileSync(marker, '');
      setTimeout(() => { ${exit} });
    });
  }`;
  return fuzzWith(prelude, mayExit, '--nemesis none --ops 400');
}

/** Runs a store whose nodes execute `prelude` at each start. `members` are added to its target. */
function fuzzWith(prelude: string, mayExit: string, flags: string, members = '') {
  const target = join(testDirectory(), 'target.mjs');
  writeFileSync(
    target,
    `import { defectiveTarget } from ${JSON.stringify(import.meta.resolve('../../runner/run/fixtures/defective-target.case.ts'))};
    const correct = defectiveTarget('none');
    export default {
      ...correct,
      mayExit: ${mayExit},
      ${members}
      program(node) {
        const { command, args } = correct.program(node);
        return { command, args: args.with(1, ${JSON.stringify(prelude)} + args[1]), env: { DATA: node.dataDir } };
      },
    };`,
  );
  const all = `--runtime process --workload register --rate 200 --seed 1 --verbose ${flags}`;
  return start(['fuzz', '--target', target, '--store', dir, ...all.split(' ')]).ended;
}

test.each([
  ["throw new TypeError('lost the quorum')", '[/lost the quorum/]'],
  ["console.error('panic: lost the quorum'); process.exit(2)", '[/lost the quorum/]'],
  ['process.exit(3)', '[3]'],
])('a node is restarted after `%s` if its target declares that', async (exit, mayExit) => {
  const { code, stdout } = await fuzz(exit, mayExit);
  expect(code, stdout).toBe(0);
  expect(stdout).toMatch(/\n {2}exits +n1 exited as its target declares \(code \d\)/);
  expect(stdout).not.toContain('mayExit');
});

test.each([
  ['process.exit(4)', '[3, /lost the quorum/]'],
  ['undefined.members', '[1]'],
])('`%s` is a crash despite mayExit %s', async (exit, mayExit) => {
  const { code, stdout } = await fuzz(exit, mayExit);
  expect([code, stdout]).toEqual([1, expect.stringContaining('n1 crashed')]);
});

test.each([
  ["throw new Error('bad checksum')", 0, /valid(?!.*weak)[^]*exited after its files were damaged/],
  ["process.kill(process.pid, 'SIGSEGV')", 1, /exited unexpectedly on SIGSEGV/],
])('`%s` after file damage gives the exit code %i (nightly)', async (exit, expected, summary) => {
  const prelude = `{
    const fs = require('node:fs');
    const [file, text] = [process.env.DATA + '/data', 'x'.repeat(4096)];
    if (!fs.existsSync(file)) fs.writeFileSync(file, text);
    if (fs.readFileSync(file, 'utf8') !== text) ${exit};
  }`;
  const flags = '--nodes 3 --nemesis corrupt:bitflip --time-limit 4 --failover 0.3';
  const { code, stdout } = await fuzzWith(prelude, '[]', flags);
  expect([code, stdout]).toEqual([expected, expect.stringMatching(summary)]);
});

const canMount = process.getuid?.() === 0 && existsSync('/dev/fuse');
const ON_FUSE = '--nodes 1 --nemesis power:all --time-limit 3 --nemesis-interval 1';

test.runIf(canMount).each([
  ['fallocate --punch-hole --length 1 file', /unknown +The FUSE mount .* not support fallocate/],
  ['echo Operation not supported >&2; false', /n1 crashed/],
])('a crash on the mount after `%s`', async (command, summary) => {
  const prelude = `{
    let requests = 0;
    require('node:diagnostics_channel').subscribe('http.server.request.start', () => {
      if (++requests === 20) require('node:child_process').execSync('echo x >file; ${command}', { encoding: 'utf8' });
    });
  }`;
  expect((await fuzzWith(prelude, '[]', ON_FUSE)).stdout).toMatch(summary);
});

test.runIf(canMount)("the target's code reaches the files and sockets on the mount", async () => {
  const prelude = `{
    require('node:fs').rmSync('socket', { force: true });
    require('node:net').createServer((socket) => socket.end(require('node:fs').readFileSync('question'))).listen('socket');
  }`;
  const ready = `async ready(node, signal) {
    await correct.ready(node, signal);
    process.getBuiltinModule('fs').writeFileSync(node.dataDir + '/question', 'echo');
    const socket = process.getBuiltinModule('net').connect(node.dataDir + '/socket');
    if (String(await socket.toArray()) !== 'echo') throw new Error('wrong response');
  },`;
  expect((await fuzzWith(prelude, '[]', ON_FUSE, ready)).stdout).toMatch(
    /final write +accepted by n1/,
  );
});
