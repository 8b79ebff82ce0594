/** Builds and verifies the evidence for a violated assertion. */
import { duration, plural } from '../../base/format.ts';
import type { Json } from '../../base/operation.ts';
import type { History, NemesisEvent } from '../../history/event.ts';
import type { Call } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { type AssertionKind, findSettlement, type ObserveEvent } from './observations.ts';

/** The `detail` of an anomaly of the type `assertion`. */
export type AssertionDetail = {
  readonly kind: AssertionKind;
  /** The key as the test's functions received it. */
  readonly name: string;
  readonly state?: Json;
  readonly observedNs: number;
  readonly violatingKeys: number;
  /** The key's last calls, and the earlier ones that were in flight when `fault` began. */
  readonly calls: readonly CitedCall[];
  /** The fault nearest to the key's operations, and those of them that were in flight when it took effect. */
  readonly fault?: NearestFault;
  /** The other faults between the key's first operation and the observation, the earliest first. */
  readonly otherFaults?: readonly NearestFault[];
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

export interface NearestFault {
  readonly kind: string;
  readonly value: NemesisEvent['value'];
  readonly fromNs: number;
  readonly toNs: number | null;
  readonly inFlight: readonly number[];
}

/** A background job may be processed, and a fault may be noticed, about this long after its cause. */
const NEAR_NS = 5e9;
const MAX_OTHER_FAULTS = 3;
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
  const first = violations.reduce((a, b) => (kind === 'eventually' && b.key < a.key ? b : a));
  const calls = callsOf(first).filter(({ invoke }) => invoke.time <= first.time);
  const { state } = first.value;
  const faults = findFaults(history.nemesis, calls, first.time);
  const cited = calls.filter(
    ({ invoke }, i) =>
      i >= calls.length - MAX_CITED_CALLS || faults.fault?.inFlight.includes(invoke.index),
  );
  const detail: AssertionDetail = {
    kind,
    name: first.value.name,
    ...(state !== undefined && { state }),
    observedNs: first.time,
    violatingKeys: violations.length,
    calls: cited.map(cite),
    ...faults,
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

/** Of the faults that overlap the operations, the longest counts as the nearest. */
function findFaults(
  events: readonly NemesisEvent[],
  calls: readonly Call[],
  observedNs: number,
): Pick<AssertionDetail, 'fault' | 'otherFaults'> {
  const firstNs = calls[0]?.invoke.time ?? observedNs;
  const lastNs = calls.reduce((max, { end }) => Math.max(max, end?.time ?? observedNs), firstNs);
  const distance = ({ fromNs, toNs }: NearestFault): number =>
    Math.max(0, fromNs - lastNs, firstNs - (toNs ?? Infinity));
  const length = ({ fromNs, toNs }: NearestFault): number => (toNs ?? observedNs) - fromNs;
  const earlier = events
    .filter(({ f, time }) => f.startsWith('start ') && time <= observedNs)
    .flatMap((start) => describeFault(start, events, calls) ?? []);
  const [fault] = earlier
    .filter((each) => distance(each) <= NEAR_NS)
    .toSorted((a, b) => distance(a) - distance(b) || length(b) - length(a));
  const others = earlier.filter((each) => each !== fault && (each.toNs ?? Infinity) >= firstNs);
  return {
    ...(fault && { fault }),
    ...(others.length > 0 && { otherFaults: others.slice(0, MAX_OTHER_FAULTS) }),
  };
}

/** Returns undefined for a fault that had no effect. */
function describeFault(
  start: NemesisEvent,
  events: readonly NemesisEvent[],
  calls: readonly Call[],
): NearestFault | undefined {
  const stop = events.find(({ f, value }) => f.startsWith('stop ') && value.id === start.value.id);
  if (stop?.value['bitten'] === false) return undefined;
  const { value } = stop ?? start;
  // The event precedes the injection, which takes a container engine some time.
  const fromNs = start.time + (value.counters?.['injectionMs'] ?? 0) * 1e6;
  const inFlight = calls
    .filter(({ invoke, end }) => invoke.time <= fromNs && (end?.time ?? Infinity) >= fromNs)
    .map(({ invoke }) => invoke.index);
  const kind = start.f.slice('start '.length);
  return { kind, value, fromNs, toNs: stop?.time ?? null, inFlight };
}
