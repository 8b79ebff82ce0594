/** Builds and verifies the evidence for a violated assertion. */
import { duration, plural } from '../../base/format.ts';
import type { Json } from '../../base/operation.ts';
import type { History } from '../../history/event.ts';
import { type FaultInterval, listFaultIntervals } from '../../history/fault-intervals.ts';
import type { Call } from '../calls.ts';
import { rankTraces } from '../steps/step-events.ts';
import type { Anomaly } from '../verdict.ts';
import {
  type AssertionKind,
  findSettlement,
  listObservations,
  type ObserveEvent,
} from './observations.ts';

/** The `detail` of an anomaly of the type `assertion`. */
export type AssertionDetail = {
  /** `assert` stands for an `assert` or `expect` inside one of the test's functions. */
  readonly kind: AssertionKind | 'assert';
  /** The key as the test's functions received it. */
  readonly name: string;
  readonly state?: Json;
  readonly observedNs: number;
  readonly violatingKeys: number;
  /** The calls that the assertion needs, and the indeterminate ones. Of many, only the last are listed. */
  readonly calls: readonly CitedCall[];
  /**
   * The violation arose after this time: that of the key's last good observation, or else of the first listed call. It
   * is absent if no fault had begun before the violation.
   */
  readonly since?: { readonly timeNs: number; readonly event: 'observation' | 'call' };
  /** The first fault that was active since then, and the later ones. */
  readonly fault?: CitedFault;
  readonly otherFaults?: readonly CitedFault[];
};

export interface CitedCall {
  readonly index: number;
  readonly id: number | null;
  readonly service: string;
  readonly action: string;
  readonly input: Json;
  readonly outcome: 'ok' | 'failed' | 'indeterminate';
  /** The result, or else the error. */
  readonly result: Json;
  readonly fromNs: number;
  readonly toNs: number | null;
}

export interface CitedFault extends Omit<FaultInterval, 'healedNs'> {
  /** The calls that were in flight while it was being injected. */
  readonly inFlight: readonly number[];
}

const MAX_CITED_CALLS = 24;

/** Returns why the observation does not show a key at rest, which is what an assertion may assume. */
export function verifyObservation(
  { time, value }: ObserveEvent,
  calls: readonly Call[],
): string | undefined {
  const earlier = calls.filter(({ invoke }) => invoke.time <= time);
  if (earlier.length !== value.operations)
    return `the assertion saw ${value.operations} of the ${earlier.length} operations on ${value.name}`;
  return earlier.some(({ end }) => end !== undefined && end.time > value.startNs)
    ? `an operation on ${value.name} was in flight during its observation`
    : undefined;
}

type Context = Pick<AssertionDetail, 'observedNs' | 'calls' | 'since' | 'fault' | 'otherFaults'>;

export function describeViolation(
  violation: {
    readonly kind: AssertionKind;
    readonly name: string;
    readonly violations: readonly ObserveEvent[];
  },
  callsOf: (observation: ObserveEvent) => readonly Call[],
  history: History,
): Anomaly {
  const { kind, name, violations } = violation;
  const intervals = listFaultIntervals(history.nemesis);
  const byKey = Map.groupBy(listObservations(history), ({ key }) => key);
  const ranks = rankTraces(history);
  const byRank = Map.groupBy(violations, ({ key }) => ranks.get(key) ?? 0);
  const { first, calls, context } = (byRank.get(Math.max(...byRank.keys())) ?? violations)
    .map((event) => {
      const { time, key, value } = event;
      const own = callsOf(event).filter(({ invoke }) => invoke.time <= time);
      const goodNs = findLastGood(byKey.get(key) ?? [], event, name);
      const cited = citeContext(own, intervals, {
        observedNs: time,
        goodNs,
        needed: value.needed?.[name],
      });
      return { first: event, calls: own, context: cited };
    })
    // A key that fewer faults could have affected shows the cause more clearly.
    .reduce((a, b) => (listFaults(b.context).length < listFaults(a.context).length ? b : a));
  const { state } = first.value;
  const detail: AssertionDetail = {
    kind,
    name: first.value.name,
    ...(state !== undefined && { state }),
    violatingKeys: violations.length,
    ...context,
  };
  const keys = plural(violations.length, 'key');
  const waited = duration(findSettlement(history)?.waitedMs ?? 0);
  const why =
    kind === 'eventually'
      ? `"${name}" was still false for ${keys} after hermes had waited ${waited} since the last fault, and the state had stopped changing. A slower system needs a longer "settle".`
      : `"${name}" was false for ${keys}.`;
  const operations = calls.map(({ invoke }) => invoke.index);
  return { type: 'assertion', form: name, key: first.key, why, operations, detail };
}

/** Returns the detail of a violated assertion, and undefined for any other anomaly. */
export function findAssertionDetail({ type, detail }: Anomaly): AssertionDetail | undefined {
  const isOwn = type === 'assertion' && Array.isArray(detail?.['calls']);
  return isOwn ? (detail as AssertionDetail) : undefined;
}

/** Formats a call as its action with its input, and its outcome. */
export function formatCall({ action, input, outcome, result }: CitedCall): [string, string] {
  const format = (value: Json): string => (value === null ? '' : ` ${JSON.stringify(value)}`);
  return [
    action + format(input),
    outcome === 'ok' ? `ok${format(result)}` : `${outcome}: ${result as string}`,
  ];
}

function cite({ invoke, end }: Call): CitedCall {
  const { index, id = null, node = '', f, value, time } = invoke;
  const call = {
    index,
    id,
    service: node,
    action: f,
    input: value,
    fromNs: time,
    toNs: end?.time ?? null,
  };
  if (end?.type === 'ok')
    return { ...call, outcome: 'ok', result: (f === 'read' ? end.value : end.result) ?? null };
  const outcome = end?.type === 'fail' ? 'failed' : 'indeterminate';
  return { ...call, outcome, result: end?.error ?? 'no response' };
}

/** Returns when the assertion was last seen to hold for the key before a violation, if it ever was. */
function findLastGood(
  observations: readonly ObserveEvent[],
  violation: ObserveEvent,
  name: string,
): number | undefined {
  const earlier = observations.slice(0, observations.indexOf(violation) + 1);
  const at = earlier.findLastIndex(
    ({ value }) => !value.violated.includes(name) && value.errors?.[name] === undefined,
  );
  return at < 0 ? undefined : (earlier[at + 1]?.value.previousNs ?? earlier[at]?.value.startNs);
}

/** Selects the calls on a key and the faults that can have caused its violation. Without `needed`, all calls can. */
export function citeContext(
  calls: readonly Call[],
  intervals: readonly FaultInterval[],
  seen: {
    readonly observedNs: number;
    readonly goodNs?: number | undefined;
    readonly needed?: readonly number[] | undefined;
  },
): Context {
  const { observedNs, goodNs, needed } = seen;
  const ids = new Set(needed);
  const selected = calls
    .map(cite)
    .filter(({ id, outcome }) => ids.has(id ?? 0) || outcome === 'indeterminate');
  const relevant = ids.size > 0 ? selected : calls.map(cite);
  const context = { observedNs, calls: relevant.slice(-MAX_CITED_CALLS) };
  const earlier = intervals.filter(
    ({ fromNs, value }) => fromNs <= observedNs && value['bitten'] !== false,
  );
  if (earlier.length === 0) return context;
  const timeNs = goodNs ?? relevant[0]?.fromNs ?? observedNs;
  const [fault, ...otherFaults] = earlier
    .filter(({ healedNs }) => (healedNs ?? Infinity) >= timeNs)
    .map((interval) => citeFault(interval, relevant));
  return {
    ...context,
    since: { timeNs, event: goodNs === undefined ? 'call' : 'observation' },
    ...(fault && { fault }),
    ...(otherFaults.length > 0 && { otherFaults }),
  };
}

export function listFaults({ fault, otherFaults = [] }: Context): CitedFault[] {
  return fault === undefined ? [] : [fault, ...otherFaults];
}

function citeFault(
  { kind, value, fromNs, toNs }: FaultInterval,
  calls: readonly CitedCall[],
): CitedFault {
  const injectedNs = fromNs + (value.counters?.['injectionMs'] ?? 0) * 1e6;
  const inFlight = calls
    .filter((call) => call.fromNs <= injectedNs && (call.toNs ?? Infinity) >= fromNs)
    .map(({ index }) => index);
  return { kind, value, fromNs, toNs, inFlight };
}
