/** The planted bugs of all protocols, as `hermes bugs` shows them. */
import type { BugInfo } from '../protocols/bug-info.ts';
import type { BugNeeds } from '../../harness/subject.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { given } from '../../base/given.ts';
import { FLAGS } from '../../harness/plan/plan-request.ts';

export interface ListedBug extends Pick<
  BugInfo,
  'name' | 'zoo' | 'breaks' | 'anomaly' | 'smallest'
> {
  readonly protocol: string;
  /** Configuration of `hermes explore` that shows it; absent: none does. */
  readonly explore?: string;
  /** Flags that a run on real processes needs to show it; '': none. */
  readonly needs: string;
  /** Why a world cannot show the bug. The worlds that are left out can. */
  readonly cannot: Readonly<Partial<Record<'explore' | 'sim' | 'real', string>>>;
}

/** In the order of the protocols and of their tables. */
export function bugList(): ListedBug[] {
  return PROTOCOL_NAMES.flatMap((protocol) =>
    (loadProtocol(protocol)?.bugs ?? []).map((bug) => {
      const { name, zoo, breaks, anomaly, smallest, explore } = bug;
      const told = { name, protocol, zoo, breaks, anomaly, smallest };
      const explored = given({ explore: typeof explore === 'string' ? explore : undefined });
      return { ...told, ...explored, needs: flagsOf(bug.run), cannot: reasons(bug) };
    }),
  );
}

function reasons({ explore, sim, run }: BugInfo): ListedBug['cannot'] {
  const unexplored = typeof explore === 'object' ? explore.cannot : undefined;
  return given({ explore: unexplored, sim: sim?.cannot, real: run?.cannot });
}

/** The flags as they would be typed. */
function flagsOf(run: BugNeeds = {}): string {
  return NEEDED.flatMap((name) =>
    run[name] === undefined ? [] : [`--${FLAGS[name]} ${run[name]}`],
  ).join(' ');
}

const NEEDED = [
  ...(['nemesis', 'nemesisIntervalS', 'workload', 'mix', 'nodes', 'keys', 'opsPerKey'] as const),
  ...(['concurrency', 'ops', 'timeLimitS', 'timeScale'] as const),
];

/** Names of the worlds in texts for people. */
export const WORLD_NAMES = {
  explore: 'by exploring',
  sim: 'in simulation',
  real: 'on real replicas',
} as const;

/** A paragraph for each bug, and a command to try. */
export function bugLines(bugs: readonly ListedBug[]): string[] {
  const [first] = bugs.filter(({ cannot }) => cannot.real === undefined);
  const paragraphs = bugs.flatMap(({ name, zoo, protocol, breaks, anomaly, ...bug }) => [
    `${zoo.padEnd(4)} ${name}  (${protocol})`,
    `     ${breaks}`,
    `     must cause: ${anomaly}`,
    `     smallest known: ${bug.smallest}`,
    ...(bug.explore === undefined
      ? []
      : [`     hermes explore --config ${bug.explore} --bug ${zoo}`]),
    ...worlds(bug.cannot).map(([world, why]) => `     not ${WORLD_NAMES[world]}: ${why}`),
  ]);
  return first === undefined
    ? paragraphs
    : [...paragraphs, '', `try  hermes fuzz --bug ${first.name}`];
}

/** The worlds that cannot show a bug, each with the reason. */
export function worlds(cannot: ListedBug['cannot']): [keyof ListedBug['cannot'], string][] {
  return Object.entries(cannot) as [keyof ListedBug['cannot'], string][];
}
