/** Runs the commands meant for hosts in this machine's shells, with a home directory whose name needs quoting. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import { findTool } from '../netns/tool.ts';
import { agentCommand, buildInfoCommand, probeCommand, unpackCommand } from './shell-commands.ts';

const INSIDE = 'opt/hermes/src/cluster/hosts/inside';
let home: string;
beforeEach(() => {
  home = join(mkdtempSync(join(tmpdir(), 'hermes-lines-')), "Zoë's $HOME");
  mkdirSync(home);
});
afterEach(() => rmSync(join(home, '..'), { recursive: true }));

function typed(shell: string, line: string, input?: Buffer): string {
  // fish creates its own directories when it starts, and needs a locale to pass on a non-ASCII HOME.
  const outside = join(home, '..');
  const env = {
    HOME: home,
    PATH: '/usr/bin:/bin',
    LANG: 'C.UTF-8',
    XDG_CONFIG_HOME: outside,
    XDG_DATA_HOME: outside,
  };
  return execFileSync(shell, ['-c', line], { encoding: 'utf8', env, ...(input && { input }) });
}

/** Installs a program in the cache that prints how it was started. */
function install(hash: string, file: string): string {
  const program = join(home, '.cache/hermes', `program-${hash}`);
  mkdirSync(join(program, INSIDE), { recursive: true });
  writeFileSync(join(program, INSIDE, file), 'console.log(JSON.stringify(process.argv.slice(2)));');
  return program;
}

describe.each(selectVariants(['sh', 'bash', 'zsh', 'fish', 'tcsh'], 2))('in %s', (shell) => {
  beforeEach(({ skip }) => skip(findTool(shell) === undefined, `${shell} is not installed`));

  test('passes quotes, backslashes and exclamation marks unchanged', () => {
    const host = { name: 'm1', node: process.execPath, program: install('abc', 'build.js') };
    const request = { bin: String.raw`a\'b\\c!d "e"` };
    expect(JSON.parse(typed(shell, buildInfoCommand(host, request)))).toEqual([
      JSON.stringify(request),
    ]);
  });

  test('reports what is missing and creates nothing', () => {
    expect(typed(shell, probeCommand('abc', false))).toMatch(
      /^hermes-lacks \S+ \S+ node=\S* program=\n$/m,
    );
    expect(readdirSync(home)).toEqual([]);
  });

  test('starts the program with a cached Node and passes it its directory', () => {
    const program = install('abc', 'look.js');
    mkdirSync(join(program, '../node-1'));
    symlinkSync(process.execPath, join(program, '../node-1/node'));
    expect(JSON.parse(typed(shell, probeCommand('abc', false)))).toEqual([program]);
  });

  test('unpacks an archive into the cache atomically and leaves no temporary files', () => {
    writeFileSync(join(home, 'file'), 'x');
    const packed = execFileSync('tar', ['-czf', '-', '-C', home, 'file']);
    typed(shell, unpackCommand('program-1'), packed);
    typed(shell, unpackCommand('program-1'), packed);
    const cache = join(home, '.cache/hermes');
    expect(readdirSync(cache)).toEqual(['program-1']);
    expect(readFileSync(join(cache, 'program-1/file'), 'utf8')).toBe('x');
    expect(() => typed(shell, unpackCommand('program-2'), Buffer.from('torn'))).toThrow(/tar|gzip/);
    expect(readdirSync(cache)).toEqual(['program-1']);
  });

  test('passes the agent its directory and removes it afterwards', () => {
    const program = install('abc', 'agent.js');
    const directory = join(home, '../run');
    mkdirSync(directory);
    expect(
      JSON.parse(
        typed(shell, agentCommand({ name: 'm1', node: process.execPath, program }, directory)),
      ),
    ).toEqual([directory, '']);
    expect(existsSync(directory)).toBe(false);
  });
});
