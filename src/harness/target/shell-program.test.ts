import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { NodeInfo, Program } from '../target.ts';
import { asOneCommand } from './shell-program.ts';

let dataDir = '';
beforeEach(() => (dataDir = mkdtempSync(join(tmpdir(), "hermes it's "))));
afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

const run = (program: Program): string => {
  const { command, args } = asOneCommand(program, { dataDir } as NodeInfo);
  return execFileSync(command, [...args], { encoding: 'utf8' });
};

test('a plain program stays as it is', () => {
  const program = { command: 'etcd', args: ['--name', 'n1'] };
  expect(asOneCommand(program, { dataDir } as NodeInfo)).toEqual(program);
});

test('files are written and first steps taken once, in the folder of the node', () => {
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

test('a first step that fails keeps the program from starting, and is taken again', () => {
  const failing: Program = { command: 'echo', args: ['started'], before: [['false']] };
  expect(() => run(failing)).toThrow(/failed/);
  expect(run({ ...failing, before: [['true']] })).toBe('started\n');
});

test('dropping root needs no shell', () => {
  const program = { command: 'etcd', args: ['--name', 'n1'] };
  const command = asOneCommand({ ...program, notAsRoot: true }, { dataDir } as NodeInfo);
  expect(command).toMatchObject({ ...program, unprivileged: { dataDir } });
});
