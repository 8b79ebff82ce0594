/**
 * An *obligation* is something that a run must show before it passes. Obligations follow from the request, and evidence from
 * the recording, so whatever a run leaves out counts against it without a rule of its own.
 */
import { capitalize } from '../../base/format.ts';
import { given } from '../../base/given.ts';
import type { Unknown, UnknownReason, Verdict } from '../../checkers/verdict.ts';
import { explainWeakness } from '../../checkers/weak.ts';

export interface Obligation {
  /** Evidence refers to the obligation by this name. */
  readonly name: string;
  /**
   * If it is unmet, a `default` one makes a pass weak, and a `requested` one makes it unknown. A `premise` also makes an
   * invalid verdict unknown, because the run has then tested something other than the user's system.
   */
  readonly level: 'default' | 'requested' | 'premise';
  readonly reason: UnknownReason;
  /** What is missing if the obligation is unmet, and what to change. Both are clauses without a final full stop. */
  readonly problem: string;
  readonly remedy: string;
  readonly detail?: Unknown['detail'];
}

/** Evidence that an obligation is unmet may describe it more precisely. */
export interface Evidence extends Partial<Pick<Obligation, 'problem' | 'remedy'>> {
  readonly name: string;
  readonly isMet: boolean;
}

/** The evidence may come from several runs, of which one has to meet the obligation. */
export function findUnmet(
  obligations: readonly Obligation[],
  evidence: readonly Evidence[],
): Obligation[] {
  const byName = Map.groupBy(evidence, ({ name }) => name);
  return obligations.flatMap((obligation) => {
    const relevant = byName.get(obligation.name) ?? [];
    if (relevant.some(({ isMet }) => isMet)) return [];
    const { problem, remedy } = relevant[0] ?? {};
    return { ...obligation, ...given({ problem, remedy }) };
  });
}

/** Returns the obligations that make a verdict unknown. */
export function selectDecisive(
  valid: Verdict['valid'],
  unmet: readonly Obligation[],
): Obligation[] {
  if (valid === 'unknown') return [];
  return unmet.filter(({ level }) => level === 'premise' || (valid && level === 'requested'));
}

export function qualifyVerdict(verdict: Verdict, unmet: readonly Obligation[]): Verdict {
  const decisive = selectDecisive(verdict.valid, unmet);
  const [first] = decisive;
  if (first !== undefined) {
    const { checker, operations, keys, checkMs, properties, onlyProperties, comparison } = verdict;
    const { reason, detail } = first;
    const consistency = verdict.valid === true ? verdict.consistency : undefined;
    const optional = given({
      checkMs,
      consistency,
      properties,
      onlyProperties,
      comparison,
      detail,
    });
    const why = explainUnmet(decisive.filter((each) => each.reason === reason));
    return { checker, operations, keys, ...optional, valid: 'unknown', reason, why };
  }
  if (verdict.valid !== true || unmet.length === 0) return verdict;
  const reasons = groupByRemedy(unmet).map(([problems, remedy]) => `${problems} (${remedy})`);
  if (verdict.weak === true) reasons.unshift(explainWeakness(verdict));
  return { ...verdict, weak: true, weakReason: reasons.join('; ') };
}

export function explainUnmet(unmet: readonly Obligation[]): string {
  return groupByRemedy(unmet)
    .map(([problems, remedy]) => `${problems}. ${capitalize(remedy)}.`)
    .join(' ');
}

function groupByRemedy(unmet: readonly Obligation[]): [problems: string, remedy: string][] {
  return Array.from(
    Map.groupBy(unmet, ({ remedy }) => remedy),
    ([remedy, group]) => [[...new Set(group.map(({ problem }) => problem))].join(', and '), remedy],
  );
}
