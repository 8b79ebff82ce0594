/** Describes what the loss of nodes means under each protocol of the built-in store. */
import type { NodeName } from '../../base/operation.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { nameOfSpec } from '../../cluster/target/restore-target.ts';
import { isReplica } from '../../cluster/target/target-spec.ts';
import type { Protocol } from '../../kv/protocols/protocol.ts';
import { loadProtocol } from '../../kv/protocols/protocols.ts';

/** Returns undefined for an external system. */
export function findProtocol(spec: ClusterDescription['target']): Protocol | undefined {
  return isReplica(spec) ? loadProtocol(nameOfSpec(spec)) : undefined;
}

/**
 * Explains a node's state `lost`, which concerns the whole cluster only under Hermes and CRAQ.
 * @param flag The result of `nameFlag`.
 */
export function explainLostState(
  protocol: Protocol | undefined,
  node: NodeName,
  flag: string,
): { readonly problem: string; readonly remedy: string } {
  const reset = `to restart with an empty store: hermes cluster reset${flag}`;
  if (protocol === undefined || protocol.survives.rejoinsEmpty)
    return {
      problem: 'no member has the data any longer',
      remedy: `hermes cluster logs${flag} says how to recover an older copy; ${reset}`,
    };
  const problem = `${node} lost its disk and takes no part any longer`;
  return protocol.members === undefined
    ? { problem, remedy: `it cannot be replaced; ${reset}` }
    : { problem, remedy: `to replace it: hermes cluster replace ${node}${flag}` };
}
