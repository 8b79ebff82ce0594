/** Formats the results of a test's assertions, and the evidence for a violated one. */
import { count, formatSeconds, joinList, plural } from '../base/format.ts';
import type { Json } from '../base/operation.ts';
import { truncate } from '../base/truncate.ts';
import { wrap } from '../base/wrap.ts';
import {
  type AssertionDetail,
  type CitedCall,
  type CitedFault,
  findAssertionDetail,
  formatCall,
  listFaults,
} from '../checkers/assertions/evidence.ts';
import { NO_RECOVERY } from '../checkers/assertions/check-recovery.ts';
import { ASSERTION_KINDS, type AssertionKind } from '../checkers/assertions/observations.ts';
import type { Anomaly, PropertyResult } from '../checkers/verdict.ts';
import { formatFault } from '../nemesis/fault-text.ts';
import { replayLines, stepsSection, traceLines, tracesCalls } from './steps-text.ts';
import { aligned, COLUMNS, type Line } from './text.ts';
import { verdictSign } from './verdict-sign.ts';
import { findTrace } from '../checkers/steps/step-events.ts';

const MAX_STATE_LINES = 24;
const MAX_STATE_LENGTH = 600;
const MAX_CELL_LENGTH = 44;
const MAX_NAMED_FAULTS = 4;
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
      ? held === 0 && valid !== true
        ? 'never held'
        : `held in ${plural(held, 'observation')}${copies}`
      : `violated on ${plural(violatingKeys, 'key')}`;
  return [
    [demands as AssertionKind, `${verdictSign(valid).sign} ${name}`],
    ['', `  ${counts}`],
  ];
}

/** Returns no lines for other anomalies. */
export function assertionLines(anomaly: Anomaly): string[] {
  if (anomaly.type === NO_RECOVERY) return [...recoveryLines(anomaly), ...stepsSection(anomaly)];
  const detail = findAssertionDetail(anomaly);
  if (detail === undefined) return [];
  const { kind, name, state, observedNs, calls } = detail;
  if (calls.length === 0) return paragraph(anomaly.why);
  const time = formatSeconds(observedNs);
  const when = kind === 'eventually' ? `from ${time} on` : `at ${time}`;
  const omitted = anomaly.operations.length - calls.length;
  const hasMarks = calls.some(({ outcome }) => outcome === 'indeterminate');
  const faults = findTrace(anomaly)?.traps ? undefined : describeFaults(detail);
  const stateLines =
    state === undefined
      ? []
      : ['', ...paragraph(`Its state ${when} was:`), ...block(formatState(state))];
  if (tracesCalls(anomaly))
    return [
      ...paragraph(`${anomaly.why} This happened to key ${anomaly.key} (KEY is ${name}):`),
      '',
      ...traceLines(anomaly),
      ...stateLines,
      ...replayLines(anomaly),
    ];
  return [
    ...paragraph(`${anomaly.why} These calls on key ${anomaly.key} (${name}) show it:`),
    '',
    ...block(formatCalls(calls)),
    ...block(hasMarks ? ['* may have taken effect, at any time after it began'] : []),
    ...block(omitted > 0 ? [`(${plural(omitted, 'other call')} omitted)`] : []),
    ...stepsSection(anomaly),
    ...stateLines,
    ...(faults === undefined ? [] : ['', ...paragraph(faults)]),
  ];
}

function recoveryLines({ why, detail }: Anomaly): string[] {
  const { lastOkNs, faults } = detail as { lastOkNs: number; faults: readonly CitedFault[] };
  const next = faults.map(
    (fault) => `, ${fault.fromNs < lastOkNs ? 'during' : 'before'} ${describeFault(fault)}`,
  );
  return [
    ...paragraph(why),
    '',
    ...paragraph(`The last success was at ${formatSeconds(lastOkNs)}${next.join('')}.`),
  ];
}

function paragraph(text: string): string[] {
  return wrap(text, COLUMNS - 2).map((line) => `  ${line}`);
}

function block(lines: readonly string[]): string[] {
  return lines.map((line) => `    ${line}`.trimEnd());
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

function formatCalls(calls: readonly CitedCall[]): string[] {
  const hasServices = new Set(calls.map(({ service }) => service)).size > 1;
  const rows = calls.map((call) => [
    `${call.outcome === 'indeterminate' ? '*' : ''}${call.id ?? ''}`,
    ...[call.fromNs, call.toNs].map((ns) => (ns === null ? '' : (ns / 1e9).toFixed(3))),
    call.service,
    ...formatCall(call).map((text) => truncate(text, MAX_CELL_LENGTH)),
  ]);
  const table = [['id', 'from s', 'to s', 'service', 'action', 'outcome'], ...rows];
  return aligned(
    table.map((row) => (hasServices ? row : row.toSpliced(3, 1))),
    [0, 1, 2],
  );
}

function describeFault({ kind, value, fromNs, toNs }: Omit<CitedFault, 'inFlight'>): string {
  const { nodes, links, shape = '', params = {} } = value;
  const fault = { kind, shape, params, nodes, links } as Parameters<typeof formatFault>[0];
  const ofOne = shape === 'one' && nodes.length === 1 && `a ${kind} of ${nodes[0]}`;
  const name = kind === 'custom' ? `"${shape}"` : ofOne || formatFault(fault, []);
  const end = toNs === null ? '' : ` to ${formatSeconds(toNs)}`;
  return `${name} from ${formatSeconds(fromNs)}${end}`;
}

/** Lists the faults in the order of their start, because the history does not show which of them is the cause. */
function describeFaults(detail: AssertionDetail): string | undefined {
  const { since } = detail;
  const faults = listFaults(detail);
  if (since === undefined && faults.length === 0) return undefined;
  const start =
    since?.event === 'observation'
      ? `the last good observation, at ${formatSeconds(since.timeNs)},`
      : 'the first of these calls';
  const names = faults.slice(0, MAX_NAMED_FAULTS).map(describeFault);
  if (faults.length > names.length) names.push(plural(faults.length - names.length, 'later fault'));
  return `Between ${start} and the violation, there was ${joinList(names) || 'no fault'}.`;
}
