/** Searches for a serial order that explains the state and the outcomes of one execution. */
import { truncate } from '../../base/truncate.ts';
import { diffStates, type Mismatch } from './diff-states.ts';
import { toLetter } from './normalizer.ts';
import type { Ranges } from './ranges.ts';
import type { ResultKind } from './rejections.ts';
import {
  type CompletedCall,
  type Execution,
  OBSERVE_FAILED,
  type ScheduledExecution,
} from './serial-events.ts';
import type { Problem, SerialModel } from './serial-model.ts';
import { findServerError } from './server-errors.ts';

/** With `state`, no order leaves this state. With `outcome`, one does, but other calls succeed in it. */
export type DifferenceKind = 'state' | 'outcome';

export type Match =
  | { readonly kind: 'serial' }
  | ({ readonly kind: 'inconclusive' } & Problem)
  | Deviation;

export interface Deviation {
  readonly kind: DifferenceKind;
  /** The paths at which the state differs from that of the nearest order. */
  readonly paths: readonly string[];
  /** Sentences that rule out each order. */
  readonly explanation: readonly string[];
  /** Whether it differs only in masked numbers. */
  readonly isOutlier?: true;
}

export interface Order {
  /** A clause that can begin a sentence, such as `If A runs before B`. */
  readonly name: string;
  readonly calls: readonly CompletedCall[];
}

/** A call that succeeds either in the execution or in its serial runs, but not in both. */
interface OutcomeMismatch {
  /** For example, `A (book)`. */
  readonly name: string;
  readonly actual: CompletedCall;
  readonly expected: CompletedCall;
}

interface Candidate extends Order {
  readonly state: readonly Mismatch[];
  readonly outcome: readonly OutcomeMismatch[];
}

interface Assumptions {
  /** Whether every time may be a reading of the clock, even if all serial runs agree on it. */
  readonly toleratesClock: boolean;
  readonly rejectedKinds: readonly ResultKind[];
  readonly ranges: Ranges;
}

const OBSERVE_REMEDY = 'observe must return promptly, with null for missing data';
const MAX_MISMATCHES = 3;
const MAX_ERROR_LENGTH = 60;

/** Lists the orders that could explain an execution. A call that did not succeed may have been aborted without any effect. */
export function listOrders({
  calls,
  schedule,
}: Pick<ScheduledExecution, 'calls' | 'schedule'>): Order[] {
  const before = calls.slice(0, schedule.before.length);
  const disturbed = calls.slice(before.length);
  const others =
    disturbed.length > 1 ? [disturbed.toReversed(), ...disturbed.map((call) => [call])] : [];
  const nameOrder = (order: readonly CompletedCall[]): string => {
    const [first, second] = order.map((call) => toLetter(calls.indexOf(call)));
    if (second !== undefined) return `If ${first} runs before ${second}`;
    if (disturbed.length === 1)
      return first === undefined ? 'If the call does not run' : 'If the call runs undisturbed';
    return first === undefined ? 'If neither call runs' : `If only ${first} runs`;
  };
  return [disturbed, ...others, []]
    .filter((order) => disturbed.every((call) => order.includes(call) || call.outcome !== 'ok'))
    .map((order) => ({ name: nameOrder(order), calls: [...before, ...order] }));
}

export function matchOrders(
  execution: ScheduledExecution,
  model: SerialModel,
  toleratesClock = false,
  ranges: Ranges = model.ranges,
): Match {
  if (execution.state === undefined) {
    const why = 'observe kept failing or was too slow';
    return { kind: 'inconclusive', why, remedy: OBSERVE_REMEDY };
  }
  const match = findMatch(execution, model, {
    toleratesClock,
    ranges,
    rejectedKinds: ['rejection'],
  });
  const rejectedKinds = ['rejection', 'unusual'] as const;
  const alternative = findMatch(execution, model, { toleratesClock, ranges, rejectedKinds });
  if (match.kind === 'inconclusive' || 'paths' in match === 'paths' in alternative) return match;
  return {
    kind: 'inconclusive',
    why: 'an unusual result may be a rejection',
    remedy: 'make the action throw if it is rejected, and return nothing otherwise',
  };
}

function findMatch(
  execution: ScheduledExecution,
  model: SerialModel,
  assumptions: Assumptions,
): Match {
  const calls = execution.calls.map((call) => interpret(call, model, assumptions));
  const orders = listOrders({ calls, schedule: execution.schedule });
  const problem = orders.map((order) => model.findProblem(order.calls)).find(Boolean);
  if (problem !== undefined) return { kind: 'inconclusive', ...problem };
  const candidates = orders
    .map((order) => {
      const positions = order.calls.map((call) => calls.indexOf(call));
      const state = compareStates(execution, order, positions, model, assumptions);
      return { ...order, state, outcome: compareOutcomes(order, positions, model, assumptions) };
    })
    .toSorted((a, b) => a.state.length - b.state.length || a.outcome.length - b.outcome.length);
  const nearest = candidates[0] as Candidate;
  const paths = listPaths(nearest);
  if (paths.length > 0) return { kind: 'state', paths, explanation: explainState(candidates) };
  if (nearest.outcome.length > 0)
    return { kind: 'outcome', paths, explanation: explainOutcomes(nearest, calls) };
  const accepted = candidates
    .filter(({ state, outcome }) => state.length + outcome.length === 0)
    .map((each) => ({
      ...each,
      state: assumptions.ranges.diff(execution, model.listRuns(each.calls)),
    }));
  if (accepted.some(({ state }) => state.length === 0)) return acceptState(execution, model);
  const explanation = explainState(accepted);
  return {
    kind: 'state',
    paths: listPaths(accepted[0] as Candidate),
    explanation,
    isOutlier: true,
  };
}

function listPaths({ state }: Candidate): string[] {
  return [...new Set(state.map(({ path }) => path))];
}

/** Equal errors say nothing about the data behind them. */
function acceptState(execution: ScheduledExecution, model: SerialModel): Match {
  const { state } = execution;
  const error = findServerError(execution, model);
  if (error?.isDifference === true) {
    const sentence = `${error.text}, although no fault was active. Neither serial order has a server error.`;
    return { kind: 'outcome', paths: [], explanation: [sentence] };
  }
  return typeof state === 'string' && state.startsWith(OBSERVE_FAILED)
    ? {
        kind: 'inconclusive',
        why: 'observe also throws after their serial runs',
        remedy: OBSERVE_REMEDY,
      }
    : { kind: 'serial' };
}

/** A returned rejection does not promise that the call had no effect. */
function interpret(
  call: CompletedCall,
  model: SerialModel,
  { rejectedKinds }: Assumptions,
): CompletedCall {
  if (call.outcome !== 'ok' || !rejectedKinds.includes(model.rejections.classify(call)))
    return call;
  return { ...call, outcome: 'info', error: call.error ?? 'a different kind of result' };
}

function compareStates(
  execution: Execution,
  order: Order,
  positions: readonly number[],
  model: SerialModel,
  { toleratesClock }: Assumptions,
): Mismatch[] {
  const { normalizer, constants } = model;
  const runs = model.listRuns(order.calls);
  const expected = normalizer.normalize(runs[0] as Execution, positions);
  const mismatches = diffStates(normalizer.normalize(execution), expected);
  return mismatches.length > 0 ? mismatches : constants.diff(execution, runs, toleratesClock);
}

function compareOutcomes(
  order: Order,
  positions: readonly number[],
  model: SerialModel,
  assumptions: Assumptions,
): OutcomeMismatch[] {
  const runs = model.listRuns(order.calls);
  return order.calls.flatMap((call, i) => {
    const serial = runs.map(({ calls }) =>
      interpret(calls[i] as CompletedCall, model, assumptions),
    );
    const agrees = ({ outcome }: CompletedCall): boolean =>
      (outcome === 'ok') === (call.outcome === 'ok');
    // An indeterminate call may have had its whole effect.
    if (call.outcome === 'info' || serial.some(agrees)) return [];
    const name = `${toLetter(positions[i] as number)} (${call.action})`;
    return { name, actual: call, expected: serial[0] as CompletedCall };
  });
}

/** Describes the nearest order most fully. A mismatch that all orders share rules out the others too. */
function explainState(candidates: readonly Candidate[]): string[] {
  const formatForAll = (mismatch: Mismatch) => formatMismatch(mismatch, nameAll(candidates));
  const texts = candidates.map(({ state }) => new Set(state.map(formatForAll)));
  const isShared = (text: string) => texts.length > 1 && texts.every((own) => own.has(text));
  const shared = [...(texts[0] ?? [])].filter(isShared);
  const [nearest = [], ...others] = candidates.map(({ name, state }) => {
    const own = state.filter((mismatch) => !isShared(formatForAll(mismatch)));
    return [...new Set(own.map((mismatch) => formatMismatch(mismatch, name)))];
  });
  const rest = shared.length > 0 ? [] : others.flatMap((own) => own.slice(0, 1));
  return [...[...shared, ...nearest].slice(0, MAX_MISMATCHES), ...rest];
}

function nameAll([first, second, third]: readonly Order[]): string {
  if (third !== undefined) return 'In every serial order';
  if (first?.calls.length === second?.calls.length) return 'In either serial order';
  return 'With or without the call';
}

function formatMismatch({ path, actual, expected }: Mismatch, condition: string): string {
  return `${path} ${actual}. ${condition}, it ${expected}.`;
}

function explainOutcomes(order: Candidate, calls: readonly CompletedCall[]): string[] {
  const haveBothSucceeded = calls.length === 2 && calls.every(({ outcome }) => outcome === 'ok');
  return order.outcome.map(({ name, actual, expected }) => {
    if (expected.outcome === 'ok')
      return `${name} failed with ${formatError(actual)}. ${order.name}, it succeeds.`;
    return haveBothSucceeded
      ? `Both calls succeeded. ${order.name}, ${name} fails with ${formatError(expected)}.`
      : `${name} succeeded. ${order.name}, it fails with ${formatError(expected)}.`;
  });
}

function formatError({ error = '' }: CompletedCall): string {
  return truncate(error, MAX_ERROR_LENGTH);
}
