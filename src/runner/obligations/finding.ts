/** A *finding* is a fact about a run that affects its verdict. Rules produce them, and `decide` alone derives the verdict. */
import { given } from '../../base/given.ts';
import type { Anomaly, Unknown, Verdict } from '../../checkers/verdict.ts';

export type Doubt = Pick<Unknown, 'reason' | 'why' | 'detail'>;

/** An `excuse` makes the verdict unknown despite the earlier findings. A `premise` also voids the checker's conclusions. */
export type Finding =
  | { readonly effect: 'invalid'; readonly value: Anomaly }
  | { readonly effect: 'unknown' | 'excuse' | 'premise'; readonly value: Doubt }
  | { readonly effect: 'weak'; readonly value: string };

/** The last excuse decides, or else the first finding that is not weak. `checked` is the verdict on the history. */
export function decide(checked: Verdict, findings: readonly Finding[]): Verdict {
  const decisive =
    findings.findLast(({ effect }) => effect === 'excuse' || effect === 'premise') ??
    findings.find(({ effect }) => effect !== 'weak');
  if (decisive === undefined || decisive.effect === 'weak') {
    const weakReason = findings
      .flatMap((each) => (each.effect === 'weak' ? each.value : []))
      .join('; ');
    return checked.valid === true && weakReason ? { ...checked, weak: true, weakReason } : checked;
  }
  const { checker, operations, keys, checkMs, properties, onlyProperties, comparison } = checked;
  const consistency = decisive.effect === 'premise' ? undefined : checked.consistency;
  const optional = given({ checkMs, consistency, properties, onlyProperties, comparison });
  const common = { checker, operations, keys, ...optional };
  if (decisive.effect !== 'invalid') return { ...common, valid: 'unknown', ...decisive.value };
  const anomalies = findings.flatMap((each) => (each.effect === 'invalid' ? each.value : []));
  return { ...common, valid: false, anomalies };
}
