/** Builds the commands for a node's first start and for its restarts. */
import { validateMembers } from '../../base/modules/members.ts';
import type { NodeName } from '../../base/operation.ts';
import { redactCommandLine, redactFile } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import type { NodeInfo } from './node-info.ts';
import type { Target } from '../target.ts';
import { exposeDataDirectory } from '../state/data-directory.ts';
import type { NodeConfiguration } from '../system.ts';
import type { Programs } from '../driver.ts';
import { toSingleCommand } from './shell-program.ts';

/**
 * Builds the commands that start and restart a node, which is about to join `members` if those are given. Throws a
 * `UserError` if the target defines no `program`.
 */
export function buildNodeCommands(
  target: Target,
  info: NodeInfo,
  initialMembers: readonly NodeName[],
  members?: readonly NodeName[],
): Programs {
  if (target.program === undefined) {
    throw new UserError(
      `the target ${target.name} does not define program().`,
      'Use --address to test a running system, or add program() to the target.',
    );
  }
  // Only initial members bootstrap the cluster. Later nodes join the existing one.
  const bootstrap = initialMembers.includes(info.name) && members === undefined;
  const start = { bootstrap, initialMembers, ...(members && { joining: { members } }) };
  const first = target.program(info, start);
  const source = `program() of ${target.name}`;
  const [misspelling] = validateMembers(first, { configFiles: 'object?' }, source, 'program');
  if (misspelling !== undefined) throw new UserError(misspelling);
  const node = first.notAsRoot === true ? withoutRoot(info) : info;
  return {
    first: toSingleCommand(node === info ? first : target.program(node, start), node),
    again: toSingleCommand(target.program(node, { ...start, bootstrap: false }), node),
  };
}

/** Describes the first start of each node, without its set-up commands and with secrets masked. */
export function describeServers(target: Target, infos: readonly NodeInfo[]): NodeConfiguration[] {
  const initialMembers = infos.map(({ name }) => name);
  return infos.flatMap((info) => {
    const program = target.program?.(info, { bootstrap: true, initialMembers });
    if (program === undefined) return [];
    // A secret would no longer be recognized once it has been quoted.
    const argv = redactCommandLine([program.command, ...program.args]);
    const files = Object.entries({ ...program.files, ...program.configFiles });
    return {
      node: info.name,
      command: argv.map(shellQuote).join(' '),
      files: Object.fromEntries(files.map(([name, text]) => [name, redactFile(text)])),
    };
  });
}

/**
 * Replaces the node's paths in root's state directory, which `nobody` cannot enter. Only nodes on this machine have a
 * socket. The socket is dropped rather than relocated, because root would connect to whatever `nobody` linked in its
 * place, on behalf of any local client.
 */
export function withoutRoot(info: NodeInfo): NodeInfo {
  const { socket, ...rest } = info;
  if (process.getuid?.() !== 0 || socket === undefined) return info;
  return { ...rest, dataDir: exposeDataDirectory(info.dataDir) };
}
