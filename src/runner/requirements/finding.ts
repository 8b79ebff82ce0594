/** A *finding* is a fact about a run that affects its verdict. Rules produce them, and `decide` alone derives the verdict. */
import { given } from '../../base/given.ts';
import { NO_RECOVERY } from '../../checkers/assertions/check-recovery.ts';
import { NOT_ATOMIC } from '../../checkers/serial/serial-events.ts';
import type { Anomaly, Remainder, Unknown, Verdict } from '../../checkers/verdict.ts';

const STUCK: ReadonlySet<string> = new Set(['stuck', 'lost-object', NO_RECOVERY]);
export const RECOVERY_REASONS: ReadonlySet<string> = new Set(['not-recovered', 'not-served']);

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
    const weakReason = joinWeaknesses(findings);
    return checked.valid === true && weakReason ? { ...checked, weak: true, weakReason } : checked;
  }
  const { checker, operations, keys, checkMs, properties, onlyProperties, comparison } = checked;
  const consistency = decisive.effect === 'premise' ? undefined : checked.consistency;
  const optional = given({ checkMs, consistency, properties, onlyProperties, comparison });
  const common = { checker, operations, keys, ...optional };
  const failure = { ...common, ...given({ remainder: findRemainder(findings) }) };
  if (decisive.effect !== 'invalid')
    return { ...(isDifference(decisive) ? failure : common), valid: 'unknown', ...decisive.value };
  const anomalies = findings.flatMap((each) => (each.effect === 'invalid' ? each.value : []));
  return { ...failure, valid: false, anomalies };
}

/** Returns what the findings say if `--known` accepts the failures among them. */
function findRemainder(findings: readonly Finding[]): Remainder | undefined {
  // The doubts about the recovery only repeat such an anomaly.
  const isStuck = findings.some((each) => each.effect === 'invalid' && STUCK.has(each.value.type));
  for (const each of findings) {
    if (each.effect !== 'unknown' || isDifference(each)) continue;
    const { reason, why } = each.value;
    if (!isStuck || !RECOVERY_REASONS.has(reason)) return { reason, why };
  }
  const weakReason = joinWeaknesses(findings);
  return weakReason === '' ? undefined : { weakReason };
}

/** A difference from serial runs is the only unknown verdict that has a signature. */
function isDifference({ effect, value }: Finding): boolean {
  return effect === 'unknown' && value.reason === NOT_ATOMIC;
}

function joinWeaknesses(findings: readonly Finding[]): string {
  return findings.flatMap((each) => (each.effect === 'weak' ? each.value : [])).join('; ');
}
