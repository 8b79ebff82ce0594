/** Corrects the groups of a plan with the connections that the members of the running cluster have opened. */
import { withSupervisor } from '../../cluster/supervisor/with-supervisor.ts';
import { listNodes, type NodeGroups } from '../../nemesis/groups.ts';
import type { Evidence } from '../../cluster/roles/evidence.ts';
import { findPeerLinks, regroup } from '../../cluster/roles/peers.ts';
import { parseGroups } from '../../cluster/roles/scope.ts';

/** Returns the corrected groups, or undefined if the connections confirm them. Those of `--group` never change. */
export async function observeGroups(
  cluster: string,
  roles: NodeGroups,
  evidence: readonly Evidence[],
  groupFlags: readonly string[] = [],
): Promise<NodeGroups['groups'] | undefined> {
  const named = [...parseGroups(groupFlags, listNodes(roles)).values()].flat();
  const fixed = roles.groups.filter((group) => group.some((node) => named.includes(node)));
  const inferred = roles.groups.filter((group) => !fixed.includes(group));
  const sockets = await withSupervisor(cluster, (supervisor, { nodes }) =>
    Promise.all(
      nodes
        .filter(({ name }) => inferred.flat().includes(name))
        .map(async ({ name, addresses }) => {
          const table = await supervisor.call('exec', { node: name, argv: ['ss', '-Htna'] });
          return { name, addresses, table };
        }),
    ),
  );
  const observed = regroup(inferred, findPeerLinks(sockets), evidence);
  return observed.join('|') === inferred.join('|') ? undefined : [...fixed, ...observed];
}
