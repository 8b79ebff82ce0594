/** Tells an operator how to replace a replica whose data directory is unusable. */
import { nodeName } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Protocol } from '../protocols/protocol.ts';

/** A file of the data directory is damaged. A caller that knows the protocol adds `explainReplacement`. */
export class CorruptFileError extends UserError {}

export function explainReplacement(
  { name: protocol, members }: Protocol,
  id: NodeId,
  hasPeers: boolean,
): string {
  const name = nodeName(id);
  if (!hasPeers)
    return `${name} has no --peers to copy the data from. Restore its directory from a backup, or use an empty one with --bootstrap to start without the data.`;
  if (members === undefined)
    return `${name} cannot be replaced, because ${protocol} does not support membership changes. Leave it stopped: the others serve while they have a quorum.`;
  const flags = 'an empty directory, the initial members in --acceptors and no --bootstrap';
  return members.remove === undefined
    ? `To replace ${name}, move this directory away, and start it with ${flags}.`
    : `To replace ${name}, send HERMES ${members.remove} ${name} to the leader. Then start a replica with a higher --id than all others, ${flags}, and send it HERMES ${members.join}.`;
}
