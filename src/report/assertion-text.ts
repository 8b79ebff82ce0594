/** Formats the results of a test's assertions, and the evidence for a violated one. */
import { count, plural } from '../base/format.ts';
import type { Json } from '../base/operation.ts';
import { truncate } from '../base/truncate.ts';
import { wrap } from '../base/wrap.ts';
import type { AssertionDetail } from '../checkers/assertions/evidence.ts';
import { ASSERTION_KINDS } from '../checkers/assertions/observations.ts';
import type { Call } from '../checkers/calls.ts';
import type { Anomaly, PropertyResult } from '../checkers/verdict.ts';
import { formatFault } from '../harness/nemesis/fault-text.ts';
import { aligned, COLUMNS, type Line } from './text.ts';
import { verdictSign } from './verdict-sign.ts';

const MAX_OPERATIONS = 24;
const MAX_STATE_LENGTH = 600;
const MAX_CELL_LENGTH = 36;
const BLOCK_WIDTH = COLUMNS - 4;

export function isAssertion({ demands }: PropertyResult): boolean {
  return ASSERTION_KINDS.some((kind) => kind === demands);
}

/** Describes an assertion with what gave it a chance to fail. */
export function describeAssertion({ name, valid, demands, figures }: PropertyResult): Line[] {
  const { held = 0, mutants, rejected = 0, violatingKeys } = figures;
  const copies = mutants ? `; rejected ${count(rejected)} of ${count(mutants)} altered copies` : '';
  const counts =
    violatingKeys === undefined
      ? `held in ${plural(held, 'observation')}${copies}`
      : `violated on ${plural(violatingKeys, 'key')}`;
  return [
    [demands, `${verdictSign(valid).sign} ${name}`],
    ['', `  ${counts}`],
  ];
}

/** Returns the detail of a violated assertion, and undefined for any other anomaly. */
export function findAssertionDetail({ type, detail }: Anomaly): AssertionDetail | undefined {
  const isOwn = type === 'assertion' && typeof detail?.['observedNs'] === 'number';
  return isOwn ? (detail as AssertionDetail) : undefined;
}

/** Returns no lines for other anomalies. `calls` must include the operations of the anomaly's key. */
export function assertionLines(anomaly: Anomaly, calls: readonly Call[]): string[] {
  const detail = findAssertionDetail(anomaly);
  if (detail === undefined) return [];
  const cited = new Set(anomaly.operations);
  const own = calls.filter(({ invoke }) => cited.has(invoke.index));
  const { name, state, observedNs, fault } = detail;
  const paragraph = (text: string): string[] => wrap(text, COLUMNS - 2).map((line) => `  ${line}`);
  const block = (lines: readonly string[]): string[] =>
    lines.map((line) => `    ${line}`.trimEnd());
  return [
    ...paragraph(`${anomaly.why} These are the operations on ${name}:`),
    '',
    ...block(formatOperations(own, fault?.inFlight ?? [])),
    '',
    ...paragraph(`Its state at ${formatSeconds(observedNs)} s was:`),
    ...block(formatState(state)),
    ...(fault === undefined ? [] : ['', ...paragraph(describeFault(fault, own))]),
  ];
}

/** Puts each element of a long list or object on a line of its own. */
function formatState(state: Json): string[] {
  const text = JSON.stringify(state);
  const isFlat = !/^.+[{[]/.test(text);
  if (text.length <= BLOCK_WIDTH || isFlat) return [truncate(text, MAX_STATE_LENGTH)];
  const lines = Object.entries(state as object).map(([name, member]) =>
    truncate(
      `${Array.isArray(state) ? '-' : `${name}:`} ${JSON.stringify(member)}`,
      MAX_STATE_LENGTH,
    ),
  );
  const omitted = lines.length - MAX_OPERATIONS;
  return [
    ...lines.slice(0, MAX_OPERATIONS),
    ...(omitted > 0 ? [`and ${count(omitted)} more`] : []),
  ];
}

function formatOperations(calls: readonly Call[], inFlight: readonly number[]): string[] {
  const shown = calls.filter(
    ({ invoke }, i) => i >= calls.length - MAX_OPERATIONS || inFlight.includes(invoke.index),
  );
  const rows = shown.map((call) => {
    const { invoke, end } = call;
    return [
      `${inFlight.includes(invoke.index) ? '*' : ''}${invoke.id ?? ''}`,
      formatSeconds(invoke.time),
      end === undefined ? '' : formatSeconds(end.time),
      invoke.node ?? '',
      `${invoke.f}${formatValue(invoke.value)}`,
      describeOutcome(call),
    ];
  });
  const omitted = calls.length - shown.length;
  return [
    ...aligned([['id', 'from s', 'to s', 'service', 'action', 'outcome'], ...rows], [0, 1, 2]),
    ...(omitted > 0 ? [`and ${plural(omitted, 'earlier operation')}`] : []),
  ];
}

function describeOutcome({ end }: Call): string {
  if (end?.type === 'ok') return `ok${formatValue(end.f === 'read' ? end.value : end.result)}`;
  const outcome = end?.type === 'fail' ? 'failed' : 'indeterminate';
  return truncate(`${outcome}: ${end?.error ?? 'no response'}`, MAX_CELL_LENGTH);
}

function formatValue(value: Json | undefined): string {
  return value === undefined || value === null
    ? ''
    : ` ${truncate(JSON.stringify(value), MAX_CELL_LENGTH)}`;
}

function describeFault(
  { kind, value, fromNs, toNs, inFlight }: NonNullable<AssertionDetail['fault']>,
  calls: readonly Call[],
): string {
  const { nodes, links, shape = '', params = {} } = value;
  const fault = { kind, shape, params, nodes, links } as Parameters<typeof formatFault>[0];
  const span = `from ${formatSeconds(fromNs)} s${toNs === null ? '' : ` to ${formatSeconds(toNs)} s`}`;
  const marked = calls.filter(({ invoke }) => inFlight.includes(invoke.index));
  const flight =
    marked.length === 0
      ? 'No operation on this key was in flight when it began.'
      : `When it began, ${marked.map(({ invoke }) => `${invoke.f} ${invoke.id}`).join(' and ')} ${marked.length === 1 ? 'was' : 'were'} in flight (*).`;
  return `The nearest fault was ${formatFault(fault, [])}, ${span}. ${flight}`;
}

function formatSeconds(ns: number): string {
  return (ns / 1e9).toFixed(3);
}
