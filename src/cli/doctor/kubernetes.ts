/** Checks a Kubernetes context that the user has named. It changes nothing there. */
import type { UserError } from '../../base/user-error.ts';
import { GRANT_ROLE, Kubectl, toConnection } from '../../cluster/kubernetes/kubectl.ts';
import { findAbandoned } from '../../cluster/kubernetes/leftovers.ts';
import { failed, type Finding, passed } from './finding.ts';

export async function examineKubernetes(context: string): Promise<Finding> {
  const fail = (text: string, fix: string): Finding => failed('clusters', 'kubernetes', text, fix);
  try {
    const kubectl = new Kubectl(toConnection(context));
    const summary = `${context} runs Kubernetes ${await kubectl.fetchVersion()}`;
    if (!(await kubectl.can('create namespaces')))
      return fail(`${summary}, but --kubernetes may not create namespaces`, GRANT_ROLE);
    const removal = await findAbandoned(kubectl);
    if (removal) return fail('an earlier run left a namespace behind', `Run: ${removal}`);
    return passed('clusters', 'kubernetes', `${summary}, and you may create namespaces`);
  } catch (error) {
    const { message, hint = `Try: kubectl --context ${context} version` } = error as UserError;
    return fail(message, hint);
  }
}
