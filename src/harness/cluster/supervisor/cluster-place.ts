/**
 * Connects the fault engine to a real cluster. The testbed handles process and link faults, and the target handles the
 * rest.
 */
import { performance } from 'node:perf_hooks';
import type { NodeName } from '../../../base/operation.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { Place } from '../../nemesis/place.ts';
import { promised } from '../../nemesis/work.ts';
import { infoOf } from '../info-of.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { ClusterMembers, type MembersReach } from './cluster-members.ts';
import type { ProgramFaults } from './program-faults.ts';

export interface PlaceReach extends MembersReach {
  testbed(): Testbed;
  readonly programs: ProgramFaults;
}

const READY_WITHIN_MS = 1_000;

export function clusterPlace(reach: PlaceReach): Place {
  const { testbed, programs } = reach;
  return {
    holdsTheDead: true,
    nodes: () => reach.nodes().infos.map(({ name }) => name),
    members: new ClusterMembers(reach),
    nowUs: () => performance.now() * 1000,
    sleep: (ms) => promised(() => new Promise((resolve) => setTimeout(resolve, ms))),
    statuses: () => promised(() => reach.statuses()),
    serves: (node) => promised(() => serves(reach, node)),
    pause: (node, fault) => promised(() => testbed().pause(node, fault)),
    resume: (node, fault) => promised(() => testbed().resume(node, fault)),
    kill: (node) => promised(() => testbed().kill(node)),
    start: (node) => promised(() => testbed().restart(node)),
    links: {
      disturb: (fault) => promised(() => testbed().injectLinkFault(fault as Fault)),
      calm: (id) => promised(() => testbed().healLinkFault(id)),
      reset: (links) => promised(() => testbed().reset(links)),
    },
    programs: {
      disturb: (fault, on) => promised(() => programs.disturb(fault as Fault, on)),
      mend: (id) => promised(() => programs.mend(id)),
    },
  };
}

/**
 * Returns whether a node is ready. If the target cannot be reloaded, for example because its file changed, the node is
 * assumed to be ready.
 */
async function serves(reach: PlaceReach, node: NodeName): Promise<boolean> {
  const target = await reach.target().catch(() => undefined);
  try {
    await target?.ready(infoOf(reach.nodes().infos, node), AbortSignal.timeout(READY_WITHIN_MS));
    return true;
  } catch {
    return false;
  }
}
