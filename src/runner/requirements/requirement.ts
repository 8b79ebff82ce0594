/**
 * A *requirement* is something that a run must show before it passes. Requirements follow from the request, and evidence from
 * the recording, so whatever a run leaves out counts against it without a rule of its own.
 */
import { capitalize } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import type { Unknown, UnknownReason, Verdict } from '../../checkers/verdict.ts';
import type { Doubt } from './finding.ts';

export interface Requirement {
  /** Evidence refers to the requirement by this name. */
  readonly name: string;
  /**
   * If it is unmet, a `default` one makes a pass weak, and a `requested` one makes it unknown. A `premise` also makes an
   * invalid verdict unknown, because the run has then tested something other than the user's system.
   */
  readonly level: 'default' | 'requested' | 'premise';
  readonly reason: UnknownReason;
  /** What is missing if the requirement is unmet, and what to change. Both are clauses without a final full stop. */
  readonly problem: string;
  readonly remedy: string;
  readonly detail?: Unknown['detail'];
}

/** Evidence that a requirement is unmet may describe it more precisely. */
export interface Evidence extends Partial<Pick<Requirement, 'problem' | 'remedy'>> {
  readonly name: string;
  readonly isMet: boolean;
}

/** The evidence may come from several runs, of which one has to meet the requirement. */
export function findUnmet(
  requirements: readonly Requirement[],
  evidence: readonly Evidence[],
): Requirement[] {
  const byName = Map.groupBy(evidence, ({ name }) => name);
  return requirements.flatMap((requirement) => {
    const relevant = byName.get(requirement.name) ?? [];
    if (relevant.some(({ isMet }) => isMet)) return [];
    const { problem, remedy } = relevant[0] ?? {};
    return { ...requirement, ...given({ problem, remedy }) };
  });
}

/** Returns the requirements that make a verdict unknown. */
export function selectDecisive(
  valid: Verdict['valid'],
  unmet: readonly Requirement[],
): Requirement[] {
  if (valid === 'unknown') return [];
  return unmet.filter(({ level }) => level === 'premise' || (valid && level === 'requested'));
}

/** Explains the decisive requirements that share the reason of the first one. */
export function explainUnmet(
  valid: Verdict['valid'],
  unmet: readonly Requirement[],
): Doubt | undefined {
  const decisive = selectDecisive(valid, unmet);
  if (decisive[0] === undefined) return undefined;
  const { reason, detail } = decisive[0];
  const why = groupByRemedy(decisive.filter((each) => each.reason === reason))
    .map(([problems, remedy]) => `${problems}. ${capitalize(remedy)}.`)
    .join(' ');
  return { reason, why, ...given({ detail }) };
}

export function listWeaknesses(unmet: readonly Requirement[]): string[] {
  return groupByRemedy(unmet).map(([problems, remedy]) => `${problems} (${remedy})`);
}

function groupByRemedy(unmet: readonly Requirement[]): [problems: string, remedy: string][] {
  return Array.from(
    Map.groupBy(unmet, ({ remedy }) => remedy),
    ([remedy, group]) => [[...new Set(group.map(({ problem }) => problem))].join(', and '), remedy],
  );
}
