/** Applies `--group`, `--aim` and `--spare` to the inferred roles of a cluster's members. */
import { didYouMean } from '../../base/nearest.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { NodeGroups } from '../../nemesis/groups.ts';

/** The patterns of `--aim` and `--spare`, and the `NAME=PATTERN,…` of each `--group`. */
export interface FaultScope {
  readonly aim?: readonly string[] | undefined;
  readonly spare?: readonly string[] | undefined;
  readonly groups?: readonly string[] | undefined;
  /** If a test file is given, the subject is an application rather than a store. */
  readonly test?: string | undefined;
  readonly suite?: boolean | undefined;
}

/**
 * Returns the roles that the user's flags ask for. A member that is spared by default is faulted if `--aim` or `--group`
 * names it. Throws a `UserError` if a pattern matches nothing.
 */
export function applyScope(
  inferred: NodeGroups,
  scope: FaultScope,
  jobs: readonly string[] = [],
): NodeGroups {
  const nodes = [...inferred.groups.flat(), ...inferred.spared];
  const named = parseGroups(scope.groups ?? [], nodes);
  const select = (
    flag: string,
    patterns: readonly string[],
    among: readonly NodeName[],
  ): NodeName[] =>
    patterns.flatMap((pattern) => named.get(pattern) ?? matchNodes(flag, pattern, among));
  const excluded = select('--spare', scope.spare ?? [], [...nodes, ...jobs]);
  const allowed = nodes.filter((node) => !excluded.includes(node));
  const aim = scope.aim && select('--aim', scope.aim, allowed);
  const grouped = [...named.values()].flat();
  const included = allowed.filter(
    (node) => !inferred.spared.includes(node) || grouped.includes(node) || aim?.includes(node),
  );
  if (included.length === 0)
    throw new UserError(
      '--spare leaves no service to inject faults into.',
      'For a run without faults, use --nemesis none.',
    );
  const others = [...inferred.groups, ...Map.groupBy(inferred.spared, withoutNumber).values()];
  const groups = [
    ...named.values(),
    ...others.map((group) => group.filter((node) => !grouped.includes(node))),
  ]
    .map((group) => group.filter((node) => included.includes(node)))
    .filter(({ length }) => length > 0);
  const spared = nodes.filter((node) => !included.includes(node));
  const reasons = Object.entries(inferred.reasons ?? {}).filter(([node]) => spared.includes(node));
  return {
    groups,
    aimed: groups.flat().filter((node) => aim?.includes(node) ?? true),
    spared,
    reasons: Object.fromEntries(reasons),
    data: inferred.data ?? [],
    ...(inferred.application && { application: inferred.application }),
    ...(inferred.persistent && { persistent: inferred.persistent }),
    ...(inferred.processes && { processes: inferred.processes }),
    ...(inferred.exclusions && { exclusions: inferred.exclusions }),
    ...(inferred.kubernetes && { kubernetes: inferred.kubernetes }),
  };
}

/** Returns the members of each group of `--group`, by its name. */
export function parseGroups(
  texts: readonly string[],
  nodes: readonly NodeName[],
): Map<string, NodeName[]> {
  const groups = new Map<string, NodeName[]>();
  for (const text of texts) {
    const [, name, patterns] = /^([^=,]+)=(.+)$/.exec(text) ?? [];
    if (name === undefined || patterns === undefined)
      throw new UserError(
        `Invalid --group "${text}": expected a name and services, such as shard1='shard1*' or db=east,west.`,
      );
    const members = patterns
      .split(',')
      .flatMap((pattern) => matchNodes('--group', pattern.trim(), nodes));
    for (const [other, its] of groups) {
      const shared = members.find((node) => other !== name && its.includes(node));
      if (shared !== undefined)
        throw new UserError(
          `--group puts ${shared} into both ${other} and ${name}.`,
          'A service belongs to one group.',
        );
    }
    groups.set(name, [...new Set([...(groups.get(name) ?? []), ...members])]);
  }
  return groups;
}

/** Returns the flags that select exactly these roles, whatever is inferred. */
export function toScope({ groups, aimed, spared }: NodeGroups): FaultScope {
  return {
    groups: groups.map((group, i) => `#${i + 1}=${group.join()}`),
    aim: aimed,
    spare: spared,
  };
}

function withoutNumber(node: NodeName): string {
  return node.replace(/(?<=.)[-_.]?\d+$/, '');
}

/** Returns the nodes that a pattern selects. It is a name, a name without its trailing number, or a name with `*` wildcards. */
export function matchNodes(flag: string, pattern: string, nodes: readonly NodeName[]): NodeName[] {
  if (nodes.includes(pattern)) return [pattern];
  const source = pattern.split(/\*+/).map(RegExp.escape).join('.*');
  const wildcard = new RegExp(`^${source}$`);
  const matches = nodes.filter((node) => wildcard.test(node) || withoutNumber(node) === pattern);
  if (matches.length > 0) return matches;
  const advice =
    flag === '--address'
      ? 'Name a service and its port inside the container, not a published port. '
      : '';
  throw new UserError(
    `${flag}: no service matches "${pattern}".`,
    `${didYouMean(pattern, nodes)}${advice}Choose from: ${nodes.join(', ')}.`,
  );
}
