/** The programs of a node: for its first start and for every later one. */
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { NodeInfo, Target } from '../target.ts';
import { exposeDataDirectory } from '../cluster/state/data-directory.ts';
import type { Programs } from '../cluster/testbed/testbed.ts';
import { asOneCommand } from './shell-program.ts';

/** Throws a `UserError` if the target has no program. */
export function programsOf(
  target: Target,
  info: NodeInfo,
  founders: readonly NodeName[],
): Programs {
  if (target.program === undefined) {
    throw new UserError(
      `the system ${target.name} has no program to start.`,
      'Say where it runs, with --address, or add program() to the target.',
    );
  }
  // Only the nodes of the start begin the cluster; one that comes later has others to learn from.
  const bootstrap = founders.includes(info.name);
  const first = target.program(info, { bootstrap, founders });
  const node = first.notAsRoot === true ? withoutRoot(info) : info;
  return {
    first: asOneCommand(
      node === info ? first : target.program(node, { bootstrap, founders }),
      node,
    ),
    again: asOneCommand(target.program(node, { bootstrap: false, founders }), node),
  };
}

/**
 * Replaces the paths in root's state directory, which `nobody` cannot enter. Only nodes on this machine have a socket.
 * It is not relocated: root would connect to whatever `nobody` linked in its place, on behalf of any local client.
 */
function withoutRoot(info: NodeInfo): NodeInfo {
  const { socket, ...rest } = info;
  if (process.getuid?.() !== 0 || socket === undefined) return info;
  return { ...rest, dataDir: exposeDataDirectory(info.dataDir) };
}
