/** The injectable bugs of all protocols, as `hermes bugs` lists them. */
import type { BugInfo } from '../protocols/bug-info.ts';
import type { BugRequirements } from '../../runner/plan/subject.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { given } from '../../base/given.ts';
import { PLAN_OPTIONS } from '../../runner/options/option-table.ts';

export interface ListedBug extends Pick<
  BugInfo,
  'name' | 'id' | 'breaks' | 'anomaly' | 'smallest'
> {
  readonly protocol: string;
  /** The `hermes explore` configuration that exposes the bug, if there is one. */
  readonly explore?: string;
  /** The flags that a run on real processes needs to expose the bug, or an empty string. */
  readonly needs: string;
  /** The reason why the bug cannot be exposed, for each test method that cannot expose it. */
  readonly cannot: Readonly<Partial<Record<'explore' | 'sim' | 'real', string>>>;
}

/** Lists the bugs by protocol, in the order of each protocol's bug table. */
export function listBugs(): ListedBug[] {
  return PROTOCOL_NAMES.flatMap((protocol) =>
    (loadProtocol(protocol)?.bugs ?? []).map((bug) => {
      const { name, id, breaks, anomaly, smallest, explore } = bug;
      const summary = { name, protocol, id, breaks, anomaly, smallest };
      const exploreField = given({ explore: typeof explore === 'string' ? explore : undefined });
      return { ...summary, ...exploreField, needs: formatFlags(bug.run), cannot: reasons(bug) };
    }),
  );
}

function reasons({ explore, sim, run }: BugInfo): ListedBug['cannot'] {
  const exploreReason = typeof explore === 'object' ? explore.cannot : undefined;
  return given({ explore: exploreReason, sim: sim?.cannot, real: run?.cannot });
}

/** Formats the required settings as command-line flags. */
function formatFlags(run: BugRequirements = {}): string {
  return REQUIREMENT_NAMES.flatMap((name) =>
    run[name] === undefined ? [] : [`--${PLAN_OPTIONS[name].flag} ${run[name]}`],
  ).join(' ');
}

const REQUIREMENT_NAMES = [
  ...(['nemesis', 'workload', 'mix', 'nodes', 'keys', 'opsPerKey'] as const),
  ...(['concurrency', 'ops', 'timeLimitS', 'timeScale'] as const),
];

/** The display names of the test methods. */
export const METHOD_NAMES = {
  explore: 'by model checking',
  sim: 'in simulation',
  real: 'on real replicas',
} as const;

/** Formats one paragraph per bug, followed by an example command. */
export function formatBugs(bugs: readonly ListedBug[]): string[] {
  const [first] = bugs.filter(({ cannot }) => cannot.real === undefined);
  const paragraphs = bugs.flatMap(({ name, id, protocol, breaks, anomaly, ...bug }) => [
    `${id.padEnd(4)} ${name}  (${protocol})`,
    `     ${breaks}`,
    `     expected anomaly: ${anomaly}`,
    `     smallest known example: ${bug.smallest}`,
    ...(bug.explore === undefined
      ? []
      : [`     hermes explore --config ${bug.explore} --bug ${id}`]),
    ...unsuitableMethods(bug.cannot).map(
      ([method, reason]) => `     not detectable ${METHOD_NAMES[method]}: ${reason}`,
    ),
  ]);
  return first === undefined
    ? paragraphs
    : [...paragraphs, '', `try  hermes fuzz --bug ${first.name}`];
}

/** Returns the test methods that cannot expose a bug, each with the reason. */
export function unsuitableMethods(
  cannot: ListedBug['cannot'],
): [keyof ListedBug['cannot'], string][] {
  return Object.entries(cannot) as [keyof ListedBug['cannot'], string][];
}
