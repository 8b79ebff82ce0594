/** Decides which faults reach which services of a test suite. */
import type { NodeName } from '../../base/operation.ts';
import type { NodeGroups } from '../../nemesis/groups.ts';
import { nameStem } from './evidence.ts';

/** Its value is a comma-separated list of words, each the `exclusionWord` of some kinds of faults. */
const EXCLUSION_LABEL = 'com.antithesis.exclude_from_faults';

/** A service whose label has all of these is spared altogether. */
const BASIC_WORDS = ['network', 'pause', 'kill'];

type Labels = Readonly<Record<string, string>> | undefined;

/**
 * Returns roles in which only a label spares a service. A suite's clients are services too, so a partition has little
 * effect unless they lose their links.
 */
export function withSuiteRoles(
  roles: NodeGroups,
  getLabels: (node: NodeName) => Labels,
): NodeGroups {
  const all = [...roles.groups, ...Map.groupBy(roles.spared, nameStem).values()];
  const exclusions = Object.fromEntries(
    all.flat().flatMap((node) => {
      const words = getLabels(node)?.[EXCLUSION_LABEL]?.match(/\w+/g);
      return words ? [[node, [...words]] as const] : [];
    }),
  );
  const spared = all
    .flat()
    .filter((node) => BASIC_WORDS.every((word) => exclusions[node]?.includes(word)));
  const groups = all
    .map((group) => group.filter((node) => !spared.includes(node)))
    .filter(({ length }) => length > 0);
  return { ...roles, groups, aimed: groups.flat(), spared, reasons: {}, data: [], exclusions };
}

/** Stops aiming faults at the clients, unless they are all there is and so must contain the system. */
export function withoutClients<T extends NodeGroups>(roles: T, clients: readonly NodeName[]): T {
  const aimed = roles.aimed.filter((node) => !clients.includes(node));
  return aimed.length === 0 || aimed.length === roles.aimed.length ? roles : { ...roles, aimed };
}
