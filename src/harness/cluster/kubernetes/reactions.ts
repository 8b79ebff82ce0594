/** Describes what the kubelet did to the containers of a pod between two of its versions. */
import type { Reaction } from '../../target.ts';
import { type ContainerStatus, findMainContainer, findStatus, type Pod } from './objects.ts';

/** `causes` holds the known reasons for the ends of containers, by container id. */
export function listReactions(
  before: Pod,
  after: Pod,
  causes: ReadonlyMap<string | undefined, string>,
): Pick<Reaction, 'kind' | 'text'>[] {
  return (after.status.containerStatuses ?? []).flatMap(
    (status): Pick<Reaction, 'kind' | 'text'>[] => {
      const previous = findStatus(before, status.name);
      const { name } = after.metadata;
      const subject =
        status.name === findMainContainer(after).name
          ? name
          : `the container ${status.name} of ${name}`;
      const delay = findBackOff(status);
      if (delay !== undefined && delay !== findBackOff(previous))
        return [
          { kind: 'back-off', text: `the kubelet delays the restart of ${subject} by ${delay}` },
        ];
      if (status.restartCount <= (previous?.restartCount ?? 0)) return [];
      const exit = status.lastState?.terminated;
      const ending =
        exit?.reason === 'OOMKilled'
          ? 'it exceeded its memory limit'
          : `it exited with code ${exit?.exitCode ?? 'unknown'}`;
      const seconds =
        (Date.parse(status.state.running?.startedAt ?? '') - Date.parse(exit?.finishedAt ?? '')) /
        1000;
      const downtime = seconds >= 0 ? ` (down for ${seconds || 'less than 1'} s)` : '';
      return [
        {
          kind: 'restart',
          text: `the kubelet restarted ${subject} after ${causes.get(previous?.containerID) ?? ending}${downtime}`,
        },
      ];
    },
  );
}

function findBackOff(status: ContainerStatus | undefined): string | undefined {
  return /^back-off (\S+) restarting/.exec(status?.state.waiting?.message ?? '')?.[1];
}
