/** Asks for consent before a test can affect anything that hermes did not create. */
import { createInterface } from 'node:readline/promises';
import { UserError } from '../../base/user-error.ts';
import type { NodeGroups } from '../../nemesis/groups.ts';
import { GATEWAY } from './agent-specs.ts';
import type { Inventory } from './layout.ts';

export function describeExposure(failure: string, namespaces: readonly string[]): string {
  return `hermes cannot isolate the copy, because ${failure}.
  reaches  the pods in ${namespaces.join(', ')}
  risk     if its settings lead to one of them, it may join that cluster and damage its data
  instead  use a cluster without other workloads, or one that enforces NetworkPolicy, such as kind`;
}

export function describeCustomResources(names: readonly string[]): string {
  return `hermes will create custom resources in each run, and delete them with its namespace.
  objects  ${names.join(', ')}
  risk     their controllers are not isolated, and may change or delete what they refer to, such as a backup`;
}

export function describeImpact({ members }: Inventory, { aimed, spared }: NodeGroups): string {
  const pods = members
    .filter(({ name }) => !spared.includes(name))
    .map(
      ({ name, template, wasReady }) =>
        `${template.metadata?.name}${aimed.includes(name) ? '' : ' (only its links)'}${wasReady ? '' : ' (not ready)'}`,
    );
  return `  pods     ${pods.join(', ')}
  faults   may partition, pause, kill, delete or restart them, which can lose data
  creates  the pod ${GATEWAY} and the run's keys or tables, and removes them afterwards
  leaves   exited ephemeral containers until a pod is replaced, and the annotation of a rollout`;
}

export async function confirm(): Promise<void> {
  if (!process.stdin.isTTY) throw new UserError('this needs your confirmation.', 'Pass --yes.');
  const prompt = createInterface({ input: process.stdin, output: process.stderr });
  const response = await prompt.question('Continue? [y/N] ').catch(() => '');
  prompt.close();
  if (!/^y(?:es)?$/i.test(response.trim())) throw new UserError('cancelled; nothing was changed.');
}
