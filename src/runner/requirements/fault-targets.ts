/** Checks that the faults of one or several runs affected what they were meant to. Each check returns an unmet requirement. */
import type { FaultReport } from '../../nemesis/fault.ts';
import { listUnfaulted, type NodeGroups } from '../../nemesis/groups.ts';
import type { Requirement } from './requirement.ts';

/** Without a step, the crashes were only those that a timer would have caused. */
export function checkDiskOperations(
  faults: readonly { readonly step?: string | undefined }[],
): Requirement | undefined {
  if (faults.some(({ step }) => step !== undefined)) return undefined;
  return {
    name: 'steps',
    level: 'requested',
    reason: 'fault-not-applied',
    problem: 'No node was crashed before a disk operation',
    remedy:
      'check that the nodes write to their data directories or volumes and perform the disk operation that a fault names, or try a longer waitNs or --time-limit',
    detail: { missing: ['steps'] },
  };
}

/** Faults on coordinators and routers alone say little about the store. */
export function checkDataFaulted(
  faults: readonly Pick<FaultReport, 'nodes' | 'links' | 'bitten'>[],
  roles: NodeGroups | undefined,
  interrupted: boolean,
): Requirement | undefined {
  // The faults of an application's test are aimed at the application.
  if (roles === undefined || roles.application !== undefined || faults.length === 0)
    return undefined;
  const data = roles.aimed.filter((node) => roles.data?.includes(node));
  const unfaulted = listUnfaulted(
    faults.filter(({ bitten }) => bitten),
    roles,
  );
  if (data.length === 0 || !data.every((node) => unfaulted.includes(node))) return undefined;
  return {
    name: 'faults on the data',
    level: interrupted ? 'default' : 'requested',
    reason: 'fault-not-applied',
    problem: `No fault took effect on ${data.join(', ')}, where the data seems to be`,
    remedy: 'try --aim, a longer --time-limit, or --allow-missing-faults',
    detail: { missing: [], unfaulted: data },
  };
}
