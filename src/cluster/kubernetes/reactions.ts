/** Describes what the kubelet did to the containers of a pod between two of its versions. */
import type { Reaction } from '../system.ts';
import type { Member } from './members.ts';
import { type ContainerStatus, findStatus, type Pod } from './objects.ts';

/** The known reasons for the exits of containers, by container id. */
export type Causes = Map<string | undefined, string>;

export function listReactions(
  { name: node, container }: Member,
  before: Pod,
  after: Pod,
  causes: Causes,
): Reaction[] {
  return (after.status.containerStatuses ?? []).flatMap((status): Reaction[] => {
    const { name, restartCount, state, lastState } = status;
    const previous = findStatus(before, name);
    const subject = name === container ? node : `${name} in ${node}`;
    const delay = findBackOff(status);
    if (delay !== undefined && delay !== findBackOff(previous))
      return [{ node, kind: 'back-off', text: `the kubelet waits ${delay} to restart ${subject}` }];
    if (restartCount <= (previous?.restartCount ?? 0)) return [];
    const { reason, exitCode = 'unknown', finishedAt = '' } = lastState?.terminated ?? {};
    const exit =
      reason === 'OOMKilled' ? 'it ran out of memory' : `it exited with code ${exitCode}`;
    const seconds = (Date.parse(state.running?.startedAt ?? '') - Date.parse(finishedAt)) / 1000;
    const downtime = seconds >= 0 ? ` (down for ${seconds || 'less than 1'} s)` : '';
    const cause = `${causes.get(previous?.containerID) ?? exit}${downtime}`;
    return [{ node, kind: 'restart', text: `the kubelet restarted ${subject} after ${cause}` }];
  });
}

function findBackOff(status: ContainerStatus | undefined): string | undefined {
  return /^back-off (\S+) restarting/.exec(status?.state.waiting?.message ?? '')?.[1];
}
