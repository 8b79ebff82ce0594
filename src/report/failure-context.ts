/** Says whether a failure is documented behaviour, a known bug or neither, and what to do next. */
import { count } from '../base/format.ts';
import { isCrash } from '../checkers/signature.ts';
import { findCaveat, type NarrowedPlan } from '../runner/plan/caveat.ts';
import type { Plan } from '../runner/plan/plan.ts';
import type { KnownAnomaly } from '../search/findings/finding.ts';
import {
  findFix,
  hasFindings,
  isPhantom,
  listResemblingFindings,
  type Resemblance,
  type Symptom,
} from '../search/findings/resemblance.ts';
import { type ContextLine, labelRows, type Line, withText } from './text.ts';

type AnomalyTypes = readonly Symptom[];

/** More findings would push the evidence off the screen. */
const MAX_FINDINGS = 2;
/** These anomalies violate a limit that the user has set, not a promise of the system. */
const USER_LIMITS: readonly string[] = ['outage', 'log-pattern'];

/**
 * Returns the lines that follow the evidence of an invalid verdict. There are none if hermes knows nothing about the system. `ofRun` holds
 * the anomalies that the run itself found, because a later check may demand more than the system promises.
 */
export function describeFailureContext(
  plan: NarrowedPlan,
  anomalies: AnomalyTypes,
  ofRun: AnomalyTypes = anomalies,
): ContextLine[] {
  if (!anomalies.every(({ type }) => ofRun.some((each) => each.type === type))) return [];
  const lines = describeKnownCauses(plan, anomalies);
  // A line without anomalies concerns all of them.
  const unexplained = anomalies.filter((each) =>
    lines.every(([, , own]) => own?.has(each) === false),
  );
  if (!isPromiseViolated(plan, unexplained)) return lines;
  const system = [plan.system, plan.build?.version].filter(Boolean).join(' ');
  const share =
    lines.length === 0
      ? ''
      : `for ${count(unexplained.length)} of the ${count(anomalies.length)} anomalies, `;
  return [
    ...lines,
    [
      'resembles',
      `${share}no finding that hermes knows, nor documented behaviour, so this is probably a bug of ${system}`,
    ],
    ['try next', 'Test the latest release, and reduce the run with hermes shrink.'],
  ];
}

/** Returns the caveat and the resembling findings, if there are any. */
export function describeKnownCauses(plan: NarrowedPlan, anomalies: AnomalyTypes): ContextLine[] {
  const caveat = describeCaveat(plan, anomalies);
  const findings = listResemblingFindings(plan, anomalies);
  const describe = (selected: readonly Resemblance[]): Line[] =>
    withText([
      ...labelRows(
        'resembles',
        selected.flatMap((each) => [describeFinding(each), each.source]),
      ),
      // A caveat already names the mode to try.
      ['try next', caveat === undefined ? suggestNextStep(selected, plan) : undefined],
    ]);
  const common = findings.filter(({ explained }) => explained.size === anomalies.length);
  if (common.length > 0)
    return [...withText([['caveat', caveat]]), ...describe(common.slice(0, MAX_FINDINGS))];
  const byFindings = Map.groupBy(anomalies, (anomaly) =>
    findings.map(({ explained }) => explained.has(anomaly)).join(),
  );
  const partial = [...byFindings.values()].flatMap((same) => {
    const own = new Set(same);
    const selected = findings.filter(({ explained }) => own.isSubsetOf(explained));
    return describe(selected.slice(0, MAX_FINDINGS)).map((line): ContextLine => [...line, own]);
  });
  return [...withText([['caveat', caveat]]), ...partial];
}

function describeCaveat(plan: Plan, anomalies: AnomalyTypes): string | undefined {
  const caveat = findCaveat(plan, anomalies);
  if (caveat === undefined || !anomalies.some(isExcusable)) return undefined;
  const other = anomalies.find((each) => !isExcusable(each));
  return other === undefined ? caveat : `${caveat} No caveat excuses the ${nameAnomaly(other)}.`;
}

/** Caveats concern the order and the durability of updates, so they explain none of the other anomalies. */
function isExcusable(anomaly: AnomalyTypes[number]): boolean {
  return !isCrash(anomaly) && !isPhantom(anomaly) && !USER_LIMITS.includes(anomaly.type);
}

function nameAnomaly(anomaly: AnomalyTypes[number]): string {
  if (isPhantom(anomaly)) return 'value that was never written';
  return isCrash(anomaly) ? 'crash' : `${anomaly.type} anomaly`;
}

function describeFinding({ name, system, status }: KnownAnomaly): string {
  return `${name}, a ${status === 'bug' ? 'known bug' : (status ?? 'known anomaly')} of ${system}`;
}

function suggestNextStep([first]: readonly KnownAnomaly[], { build }: Plan): string | undefined {
  if (first === undefined) return undefined;
  const fix = findFix(first.scope?.fixedIn ?? [], build?.version);
  const tested = build?.version === undefined ? '' : ` This run tested ${build.version}.`;
  if (fix !== undefined) return `Test ${fix} or later, which fixes ${first.name}.${tested}`;
  return 'run' in first ? `hermes findings ${first.name}` : undefined;
}

/** The user's own tests, workloads, checkers and settings may demand more than the system promises, without a caveat. */
function isPromiseViolated(plan: Plan, anomalies: AnomalyTypes): boolean {
  const { workload, client, target, checkFlags, expect, suite } = plan;
  const additions = [
    workload.module,
    workload.isTest,
    client,
    target,
    checkFlags,
    expect,
    suite,
    plan.panicPatterns,
  ];
  // The seed draws server settings only if the user has passed no arguments, which could disable fsync, for example.
  const hasUserSettings = plan.args !== undefined && plan.knobs === undefined;
  return (
    hasFindings(plan) &&
    !hasUserSettings &&
    additions.every((addition) => addition === undefined) &&
    anomalies.some(({ type }) => !USER_LIMITS.includes(type))
  );
}
