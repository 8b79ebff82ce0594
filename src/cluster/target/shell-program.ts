/**
 * Reduces a program with set-up commands to one command line: a shell that runs them if the node's directory is new and
 * then execs the program. Every runtime can then start it like any other command.
 */
import { posix } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import type { NodeInfo } from './node-info.ts';
import type { Program } from './program.ts';
import type { Command } from '../driver.ts';

/** This marker file exists once the set-up commands have succeeded. */
const SETUP_MARKER = '.hermes-made';
/** A configuration file is written under this name and then renamed, so that its write is no disk operation of the node. */
export const PENDING_FILE = '.hermes-config';
/** The programs that the command line uses, which a node's image must contain. */
export const SHELL_TOOLS: readonly string[] = ['sh', 'cat', 'mkdir', 'mv', 'rm', 'touch'];
/** Linux limits each argument of a program to 128 KiB. */
const MAX_SCRIPT_BYTES = 128 * 1024 - 1;

/**
 * Reduces a program to one command line. A program without files and further commands is run without a shell, which a
 * container image may lack.
 */
export function toSingleCommand(program: Program, { dataDir }: NodeInfo): Command {
  const { configFiles, files, before, beforeEach, beside, notAsRoot, ...rest } = program;
  const argv = [program.command, ...program.args];
  const baseCommand = notAsRoot === true ? { ...rest, unprivileged: { dataDir, argv } } : rest;
  if ([configFiles, files, before, beforeEach, beside].every((part) => part === undefined))
    return { ...baseCommand, directory: dataDir };
  const updates = Object.entries(configFiles ?? {}).flatMap(([name, text]) => update(name, text));
  const steps = [
    ...Object.entries(files ?? {}).map(
      ([name, text]) => `printf %s ${shellQuote(text)} > ${shellQuote(name)}`,
    ),
    ...(before ?? []).map(quoteCommand),
    `touch ${SETUP_MARKER}`,
  ];
  const background = (beside ?? []).map((other) => `${quoteCommand(other)} & `).join('');
  const script = [
    `cd ${shellQuote(dataDir)}`,
    // An interrupted set-up may have left files behind.
    `{ [ -e ${SETUP_MARKER} ] || rm -rf ./*; }`,
    ...updates,
    `{ [ -e ${SETUP_MARKER} ] || { ${steps.join(' && ')}; }; }`,
    ...(beforeEach ?? []).map(quoteCommand),
    `{ ${background}exec ${quoteCommand(argv)}; }`,
  ].join(' && ');
  if (Buffer.byteLength(script) > MAX_SCRIPT_BYTES)
    throw new UserError(
      `the files and arguments of ${program.command} exceed the limit of 128 KiB for each node.`,
      'Store a large file in the project, and pass its path to the server.',
    );
  return { ...baseCommand, command: 'sh', args: ['-c', script] };
}

/** An unchanged file is not written, because the node's disk may be full or failing. The dots preserve final newlines. */
function update(name: string, text: string): string[] {
  const path = shellQuote(`./${name}`);
  const directory = shellQuote(posix.dirname(`./${name}`));
  const write = `printf %s "$1" > ${PENDING_FILE} && mkdir -p ${directory} && mv ${PENDING_FILE} ${path}`;
  return [
    `set -- ${shellQuote(text)}`,
    `{ [ "$(cat ${path} 2>/dev/null && echo .)" = "$1." ] || { ${write}; }; }`,
  ];
}

function quoteCommand(argv: readonly string[]): string {
  return argv.map(shellQuote).join(' ');
}
