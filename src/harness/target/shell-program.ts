/**
 * Reduces a program with set-up commands to one command line: a shell that runs them if the node's directory is new and
 * then execs the program. Every runtime can then start it like any other command.
 */
import { shellWord } from '../../base/shell-word.ts';
import type { NodeInfo, Program } from '../target.ts';
import type { Command } from '../cluster/testbed/node-handle.ts';

/** This marker file exists once the set-up commands have succeeded. */
const MADE = '.hermes-made';

/** A program without `files`, `before` and `beside` needs no shell, which a container image may lack. */
export function asOneCommand(program: Program, { dataDir }: NodeInfo): Command {
  const { files, before, beside, notAsRoot, ...rest } = program;
  const argv = [program.command, ...program.args];
  const plain = notAsRoot === true ? { ...rest, unprivileged: { dataDir, argv } } : rest;
  if ((files ?? before ?? beside) === undefined) return plain;
  const steps = [
    // Remove whatever an interrupted set-up left behind.
    'rm -rf ./*',
    ...Object.entries(files ?? {}).map(
      ([name, text]) => `printf %s ${shellWord(text)} > ${shellWord(name)}`,
    ),
    ...(before ?? []).map(line),
    `touch ${MADE}`,
  ];
  const others = (beside ?? []).map((other) => `${line(other)} & `).join('');
  const script = [
    `cd ${shellWord(dataDir)}`,
    `{ [ -e ${MADE} ] || { ${steps.join(' && ')}; }; }`,
    `{ ${others}exec ${line(argv)}; }`,
  ].join(' && ');
  return { ...plain, command: 'sh', args: ['-c', script] };
}

function line(argv: readonly string[]): string {
  return argv.map(shellWord).join(' ');
}
