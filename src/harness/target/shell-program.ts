/**
 * A program with first steps as one command line: a shell that takes them where the node's folder is new and
 * then becomes the program. So every runtime starts it as it starts any other.
 */
import { shellWord } from '../../base/shell-word.ts';
import type { NodeInfo, Program } from '../target.ts';
import type { Command } from '../cluster/testbed/node-handle.ts';

/** There once the first steps are taken. */
const MADE = '.hermes-made';

/** A program without `files`, `before` and `beside` needs no shell, which a container image may lack. */
export function asOneCommand(program: Program, { dataDir }: NodeInfo): Command {
  const { files, before, beside, notAsRoot, ...rest } = program;
  const argv = [program.command, ...program.args];
  const plain = notAsRoot === true ? { ...rest, unprivileged: { dataDir, argv } } : rest;
  if ((files ?? before ?? beside) === undefined) return plain;
  const steps = [
    // What a first step left that was killed in the midst of it.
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
