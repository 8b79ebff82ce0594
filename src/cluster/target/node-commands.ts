/** Builds the commands for a node's first start and for its restarts. */
import { posix } from 'node:path';
import { validateMembers } from '../../base/modules/members.ts';
import type { NodeName } from '../../base/operation.ts';
import { redactCommandLine, redactFile, rememberFileSecrets } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import type { NodeInfo } from './node-info.ts';
import type { Target } from '../target.ts';
import { exposeDataDirectory } from '../state/data-directory.ts';
import type { NodeConfiguration } from '../system.ts';
import type { Programs } from '../driver.ts';
import type { Program } from './program.ts';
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
  validateConfigFiles(first, `program() of ${target.name}`);
  Object.values({ ...first.files, ...first.configFiles }).forEach(rememberFileSecrets);
  const node = first.notAsRoot === true ? withoutRoot(info) : info;
  return {
    first: toSingleCommand(node === info ? first : target.program(node, start), node),
    again: toSingleCommand(target.program(node, { ...start, bootstrap: false }), node),
  };
}

function validateConfigFiles(program: Program, source: string): void {
  const [misspelling] = validateMembers(program, { configFiles: 'object?' }, source, 'program');
  if (misspelling !== undefined) throw new UserError(misspelling);
  for (const [name, text] of Object.entries(program.configFiles ?? {})) {
    // A file elsewhere would be shared by the nodes, and would outlive the cluster.
    if (/^(?:\/|\.\.?(?:\/|$))|\/$/.test(posix.normalize(name)))
      throw new UserError(
        `${source}: the configuration file "${name}" is not a file in the node's data directory.`,
        'Give a relative path such as conf/server.json.',
      );
    if (typeof text !== 'string' || text.includes('\0'))
      throw new UserError(
        `${source}: the content of the configuration file "${name}" is not text.`,
        'Give a string without null bytes, such as the result of JSON.stringify().',
      );
  }
}

/** Describes the first start of each node, without its set-up commands and with secrets masked. */
export function describeServers(target: Target, infos: readonly NodeInfo[]): NodeConfiguration[] {
  const initialMembers = infos.map(({ name }) => name);
  return infos.flatMap((info) => {
    const start = { bootstrap: true, initialMembers };
    const node = target.program?.(info, start).notAsRoot === true ? withoutRoot(info) : info;
    const program = target.program?.(node, start);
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
