/**
 * Verifies a linearization by replaying it against the sequential model and checking real-time order and the order of each client.
 *
 * It works on the recorded events and shares no code with the algorithms that build linearizations.
 */
import type { Op, Outcome } from '../../base/operation.ts';
import type { Model } from '../checker.ts';
import type { Call } from '../calls.ts';
import { Prefetcher } from '../prefetch.ts';

/**
 * Describes what is wrong with `order`, a list of indices into `calls`, or returns undefined if it is a valid
 * linearization. `events` receives the index of each operation's invocation, which saves the caller another pass.
 */
export function verifyLinearization<S>(
  calls: readonly Call[],
  order: ArrayLike<number>,
  model: Pick<Model<S>, 'init' | 'step'>,
  events?: number[],
): string | undefined {
  const placed = new Uint8Array(calls.length);
  const prefetcher = Prefetcher.of(calls);
  let state = model.init;
  let latestCall = -1;
  const latestOfClient = new Map<unknown, number>();
  for (let at = 0; at < order.length; at++) {
    const row = order[at] as number;
    const call = calls[row];
    if (call === undefined) return `there is no operation ${row}`;
    if (placed[row] === 1) return `${describe(call)} appears twice`;
    placed[row] = 1;
    prefetcher.reach(call);
    if (events !== undefined) events[at] = call.invoke.index;
    const { end } = call;
    if (end?.type === 'fail' && end.observed === undefined)
      return `${describe(call)} failed but appears in the order`;
    const returnTime = end === undefined || end.type === 'info' ? Infinity : call.ret;
    if (returnTime < latestCall)
      return `${describe(call)} completed before a preceding operation was invoked`;
    latestCall = Math.max(latestCall, call.call);
    const { tiedClient } = call.invoke;
    if (tiedClient !== undefined) {
      const latest = latestOfClient.get(tiedClient) ?? -1;
      if (returnTime !== Infinity && call.call < latest)
        return `${describe(call)} follows a later operation of its client`;
      latestOfClient.set(tiedClient, Math.max(latest, call.call));
    }
    const nextState = model.step(state, toOp(call), toOutcome(call));
    if (nextState === undefined)
      return `${describe(call)} could not have returned its result at that position`;
    state = nextState;
  }
  for (let row = placed.indexOf(0); row !== -1; row = placed.indexOf(0, row + 1)) {
    const { end } = calls[row] as Call;
    if (end?.type === 'ok' || (end?.type === 'fail' && end.observed !== undefined))
      return `operation ${row} is missing`;
  }
  return undefined;
}

function describe({ invoke }: Call): string {
  return `${invoke.f} (event ${invoke.index})`;
}

function toOp({ invoke, end }: Call): Op {
  const op = { f: invoke.f, key: invoke.key as number, value: invoke.value };
  if (invoke.fields === undefined && end?.fields === undefined) return op;
  return { ...op, fields: { ...invoke.fields, ...(end?.type === 'ok' && end.fields) } };
}

function toOutcome({ end }: Call): Outcome {
  if (end === undefined || end.type === 'info') return { type: 'info', error: '' };
  if (end.type === 'fail') return { type: 'fail', error: '', observed: end.observed ?? null };
  const { value, result } = end;
  return result === undefined ? { type: 'ok', value } : { type: 'ok', value, result };
}
