/** Formats the results of a test's assertions, and the evidence for a violated one. */
import { count, joinList, plural } from '../base/format.ts';
import type { Json } from '../base/operation.ts';
import { truncate } from '../base/truncate.ts';
import { wrap } from '../base/wrap.ts';
import {
  type CitedCall,
  findAssertionDetail,
  formatCall,
  type NearestFault,
} from '../checkers/assertions/evidence.ts';
import { ASSERTION_KINDS } from '../checkers/assertions/observations.ts';
import type { Anomaly, PropertyResult } from '../checkers/verdict.ts';
import { formatFault } from '../harness/nemesis/fault-text.ts';
import { aligned, COLUMNS, type Line } from './text.ts';
import { verdictSign } from './verdict-sign.ts';

const MAX_STATE_LINES = 24;
const MAX_STATE_LENGTH = 600;
const MAX_CELL_LENGTH = 44;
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

/** Returns no lines for other anomalies. */
export function assertionLines(anomaly: Anomaly): string[] {
  const detail = findAssertionDetail(anomaly);
  if (detail === undefined) return [];
  const { kind, name, state, observedNs, calls, fault, otherFaults = [] } = detail;
  const time = `${formatSeconds(observedNs)} s`;
  const when = kind === 'eventually' ? `from ${time} on` : `at ${time}`;
  const omitted = anomaly.operations.length - calls.length;
  const faults = [
    ...(fault === undefined ? [] : [describeNearest(fault, calls)]),
    ...(otherFaults.length === 0
      ? []
      : [`Before the observation, there was also ${joinList(otherFaults.map(describeFault))}.`]),
  ];
  const paragraph = (text: string): string[] => wrap(text, COLUMNS - 2).map((line) => `  ${line}`);
  const block = (lines: readonly string[]): string[] =>
    lines.map((line) => `    ${line}`.trimEnd());
  return [
    ...paragraph(`${anomaly.why} These are the operations on key ${anomaly.key} (${name}):`),
    '',
    ...block(formatCalls(calls, fault?.inFlight ?? [])),
    ...block(omitted > 0 ? [`and ${plural(omitted, 'earlier operation')}`] : []),
    ...(state === undefined
      ? []
      : ['', ...paragraph(`Its state ${when} was:`), ...block(formatState(state))]),
    ...(faults.length === 0 ? [] : ['', ...paragraph(faults.join(' '))]),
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
  const omitted = lines.length - MAX_STATE_LINES;
  return [
    ...lines.slice(0, MAX_STATE_LINES),
    ...(omitted > 0 ? [`and ${count(omitted)} more`] : []),
  ];
}

function formatCalls(calls: readonly CitedCall[], inFlight: readonly number[]): string[] {
  const hasServices = new Set(calls.map(({ service }) => service)).size > 1;
  const rows = calls.map((call) => [
    `${inFlight.includes(call.index) ? '*' : ''}${call.id ?? ''}`,
    formatSeconds(call.fromNs),
    call.toNs === null ? '' : formatSeconds(call.toNs),
    call.service,
    ...formatCall(call).map((text) => truncate(text, MAX_CELL_LENGTH)),
  ]);
  const table = [['id', 'from s', 'to s', 'service', 'action', 'outcome'], ...rows];
  return aligned(
    table.map((row) => (hasServices ? row : row.toSpliced(3, 1))),
    [0, 1, 2],
  );
}

function describeFault({ kind, value, fromNs, toNs }: NearestFault): string {
  const { nodes, links, shape = '', params = {} } = value;
  const fault = { kind, shape, params, nodes, links } as Parameters<typeof formatFault>[0];
  const ofOne = shape === 'one' && nodes.length === 1 && `a ${kind} of ${nodes[0]}`;
  const name = kind === 'custom' ? `"${shape}"` : ofOne || formatFault(fault, []);
  const end = toNs === null ? '' : ` to ${formatSeconds(toNs)} s`;
  return `${name} from ${formatSeconds(fromNs)} s${end}`;
}

function describeNearest(fault: NearestFault, calls: readonly CitedCall[]): string {
  const { inFlight } = fault;
  const marked = calls.filter(({ index }) => inFlight.includes(index));
  const flight =
    marked.length === 0
      ? 'No operation on this key was in flight when it began.'
      : `When it began, ${joinList(marked.map(({ action, id }) => `${action} ${id}`))} ${marked.length === 1 ? 'was' : 'were'} in flight (*).`;
  return `The nearest fault was ${describeFault(fault)}. ${flight}`;
}

function formatSeconds(ns: number): string {
  return (ns / 1e9).toFixed(3);
}
