import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { NodeInfo } from './node-info.ts';
import type { Program } from './program.ts';
import { toSingleCommand } from './shell-program.ts';

let dataDir = '';
beforeEach(() => (dataDir = mkdtempSync(join(tmpdir(), "hermes it's "))));
afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

const run = (program: Program): string => {
  const { command, args } = toSingleCommand(program, { dataDir } as NodeInfo);
  return execFileSync(command, [...args], { encoding: 'utf8' });
};

test('runs a plain program in the data directory without a shell', () => {
  const program = { command: 'etcd', args: ['--name', 'n1'] };
  expect(toSingleCommand(program, { dataDir } as NodeInfo)).toEqual({
    ...program,
    directory: dataDir,
  });
});

test("writes files and runs set-up commands once, in the node's directory", () => {
  writeFileSync(join(dataDir, 'half-made'), '');
  const program: Program = {
    command: 'sh',
    args: ['-c', 'echo again >> steps; ls; cat steps'],
    files: { 'my.conf': "a 'b' $c\nd % \\n\n" },
    before: [['sh', '-c', 'echo first > steps']],
  };
  expect(run(program)).toBe('my.conf\nsteps\nfirst\nagain\n');
  expect(readFileSync(join(dataDir, 'my.conf'), 'utf8')).toBe("a 'b' $c\nd % \\n\n");
  expect(run(program)).toBe('my.conf\nsteps\nfirst\nagain\nagain\n');
});

test('runs the commands of every start after the set-up', () => {
  const program: Program = {
    command: 'cat',
    args: ['steps'],
    before: [['sh', '-c', 'echo first > steps']],
    beforeEach: [['sh', '-c', 'echo each >> steps']],
  };
  expect(run(program)).toBe('first\neach\n');
  expect(run(program)).toBe('first\neach\neach\n');
});

test('does not start the program if a set-up command fails, and retries it next time', () => {
  const failing: Program = { command: 'echo', args: ['started'], before: [['false']] };
  expect(() => run(failing)).toThrow(/failed/);
  expect(run({ ...failing, before: [['true']] })).toBe('started\n');
});

test('needs no shell to drop root', () => {
  const program = { command: 'etcd', args: ['--name', 'n1'] };
  const command = toSingleCommand({ ...program, notAsRoot: true }, { dataDir } as NodeInfo);
  expect(command).toMatchObject({ ...program, unprivileged: { dataDir } });
});
