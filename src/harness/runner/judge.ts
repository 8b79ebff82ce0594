/**
 * Combines the verdict on a history with everything else that happened in the run. A node that crashed or panicked
 * makes the run invalid. An operation that never got a response, a cluster that lost its data or did not recover, or a
 * kind of fault that never took effect makes it unknown. Invalid outranks unknown, which outranks valid. If the
 * cluster's supervisor exited during the run, the verdict is unknown whatever was seen.
 */
import { capital } from '../../base/figures.ts';
import type { Anomaly, Verdict } from '../../checkers/verdict.ts';
import type { Broken, Crash } from './driven.ts';
import {
  allLost,
  contradicted,
  type Ended,
  holderGone,
  livelock,
  lostItsPort,
  noResponse,
  notApplied,
  notRecovered,
  notReplicated,
  notServed,
  notWritable,
  portTaken,
  type Waiting,
  wrongResponse,
} from './doubts.ts';
import type { Panic } from './panics.ts';
import { given } from '../../base/given.ts';

export interface JudgeOptions {
  /** Set by `--allow-missing-faults`. */
  readonly allowMissingFaults: boolean;
  /**
   * In virtual time, only the replicas themselves can prevent a key from being served after healing. That makes the run
   * invalid rather than unknown.
   */
  readonly mustServe?: boolean;
  /** The panics found in the nodes' logs. */
  readonly panics?: readonly Panic[];
}

export function judge(checked: Verdict, driven: Ended, options: JudgeOptions): Verdict {
  const { checker, operations, keys, checkMs, consistency, properties, onlyProperties } = checked;
  const more = given({ checkMs, consistency, properties, onlyProperties });
  const judged = { checker, operations, keys, ...more };
  if (driven.gone !== undefined) return { ...judged, valid: 'unknown', ...holderGone(driven.gone) };
  const { panics = [] } = options;
  const crashes = driven.crashes.filter((crash) => !lostItsPort(crash));
  const anomalies = [
    ...anomaliesOf(checked, driven),
    ...crashes.map((crash) => crashAnomaly(crash, panics)),
    ...panics
      .filter(({ node }) => !driven.crashes.some((crash) => crash.node === node))
      .map(panicAnomaly),
    ...(driven.broken === undefined || driven.broken.kind === 'livelock'
      ? []
      : [brokenAnomaly(driven.broken)]),
  ];
  if (anomalies.length > 0) return { ...judged, valid: false, anomalies };
  if (driven.broken !== undefined)
    return { ...judged, valid: 'unknown', ...livelock(driven.broken) };
  const lost = allLost(driven);
  const stuck = lost === undefined && options.mustServe === true ? whoIsStuck(driven) : undefined;
  if (stuck !== undefined) return { ...judged, valid: false, anomalies: [stuck] };
  if (lost !== undefined) return { ...judged, valid: 'unknown', ...lost };
  // These causes explain why the checker may have had nothing to check, so they come first.
  const cause = wrongResponse(driven) ?? portTaken(driven) ?? noResponse(driven);
  if (cause !== undefined) return { ...judged, valid: 'unknown', ...cause };
  if (checked.valid === 'unknown') return checked;
  if (driven.violation !== undefined)
    return { ...judged, valid: 'unknown', ...contradicted(driven) };
  const doubt =
    notRecovered(driven) ??
    notWritable(driven) ??
    notServed(driven) ??
    notReplicated(driven) ??
    (options.allowMissingFaults ? undefined : notApplied(driven));
  return doubt === undefined ? checked : { ...judged, valid: 'unknown', ...doubt };
}

/** Returns the anomalies of the final check or, if it was undecided, the violation that the online check found. */
function anomaliesOf(checked: Verdict, { violation }: Ended): readonly Anomaly[] {
  if (checked.valid === false) return checked.anomalies;
  if (checked.valid !== 'unknown' || violation === undefined) return [];
  const { key, invoke } = violation;
  return [
    {
      type: 'nonlinearizable',
      ...(key !== undefined && { key }),
      why: `The online check found no valid order for ${key === undefined ? 'the history' : `key ${key}`} up to the operation of event ${invoke.index}. The final check could not produce smaller evidence: ${checked.why}`,
      operations: [invoke.index],
    },
  ];
}

function crashAnomaly(
  { node, code, signal, log, timeNs }: Crash,
  panics: readonly Panic[],
): Anomaly {
  const how = signal === null ? `with code ${code}` : `on ${signal}`;
  const panic = panics.find((each) => each.node === node);
  const lines = panic?.excerpt ?? log;
  const last = lines.at(-1) ?? '';
  const evidence =
    panic === undefined ? last && ` The last line of its log: ${last}` : ` ${panicText(panic)}`;
  return {
    type: 'crash',
    why: `${node} exited unexpectedly ${how}, ${(timeNs / 1e9).toFixed(1)} s into the run.${evidence}`,
    operations: [],
    detail: { node, code, signal, log: lines },
  };
}

function panicAnomaly(panic: Panic): Anomaly {
  const { node, line, excerpt } = panic;
  return {
    type: 'panic',
    why: `${panicText(panic)} (If such lines are expected, replace the patterns with --panic-pattern.)`,
    operations: [],
    detail: { node, line, log: excerpt },
  };
}

function panicText({ node, line, excerpt }: Panic): string {
  return `Line ${line} of nodes/${node}.log reports a panic: ${excerpt[0]}`;
}

function brokenAnomaly({ kind, name, text, means, timeNs }: Broken): Anomaly {
  const when = `${(timeNs / 1e9).toFixed(3)} s into the run`;
  const first = means === undefined ? '' : `${capital(means)}. `;
  return {
    type: kind === 'invariant' ? 'invariant' : 'crash',
    why:
      kind === 'invariant'
        ? `${first}The invariant ${name} does not hold, ${when}: ${text}.`
        : `A replica's state machine threw an error, ${when}: ${text}`,
    operations: [],
    detail: { name },
  };
}

/** Returns an anomaly if a node or a key is still unavailable after all faults were healed. */
function whoIsStuck(driven: Waiting): Anomaly | undefined {
  const doubt = notRecovered(driven) ?? notServed(driven);
  if (doubt === undefined) return undefined;
  return { type: 'stuck', why: doubt.why, operations: [], detail: { reason: doubt.reason } };
}
