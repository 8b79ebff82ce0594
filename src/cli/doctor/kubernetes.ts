/** Checks kubectl and, only if the user names one, a Kubernetes context. It changes nothing there. */
import type { UserError } from '../../base/user-error.ts';
import {
  GRANT_ROLE,
  INSTALL_KUBECTL,
  Kubectl,
  toConnection,
} from '../../harness/cluster/kubernetes/kubectl.ts';
import {
  findAbandonedNamespaces,
  formatRemoval,
} from '../../harness/cluster/kubernetes/leftovers.ts';
import { findTool } from '../../harness/cluster/netns/tool.ts';
import { failed, type Finding, passed } from './finding.ts';

export async function examineKubernetes(context: string | undefined): Promise<Finding[]> {
  if (findTool('kubectl') === undefined)
    return [failed('programs', 'kubectl', '--kubernetes needs kubectl', INSTALL_KUBECTL)];
  const installed = passed(
    'programs',
    'kubectl',
    'installed; --context NAME also checks a cluster',
  );
  if (context === undefined) return [installed];
  const findings = await examineContext(context).catch(({ message, hint }: UserError) => [
    failed('clusters', 'kubernetes', message, hint ?? `Try: kubectl --context ${context} version`),
  ]);
  return [installed, ...findings];
}

async function examineContext(context: string): Promise<Finding[]> {
  const connection = toConnection(context);
  const kubectl = new Kubectl(connection);
  const summary = `${context} runs Kubernetes ${await kubectl.fetchVersion()}`;
  if (!(await kubectl.can('create', 'namespaces')))
    return [
      failed(
        'clusters',
        'kubernetes',
        `${summary}, but you may not create the namespace for --kubernetes`,
        GRANT_ROLE,
      ),
    ];
  const abandoned = await findAbandonedNamespaces(connection);
  return [
    passed('clusters', 'kubernetes', `${summary}, and you may create namespaces`),
    ...abandoned.map((name) =>
      failed(
        'clusters',
        'namespace',
        `an earlier run left ${name} behind`,
        `Remove it: ${formatRemoval(connection, [name])}`,
      ),
    ),
  ];
}
