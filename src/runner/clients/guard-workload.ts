/**
 * Catches the mistakes of a user's workload. Its functions run in timers, where an exception would crash hermes and
 * look like a bug in it.
 */
import { WorkloadError } from '../../base/client-error.ts';
import { findNonJson } from '../../base/json.ts';
import { isObject } from '../../base/modules/members.ts';
import { toUserError } from '../../base/modules/user-exception.ts';
import type { Op } from '../../base/operation.ts';
import type { UserError } from '../../base/user-error.ts';
import type { Adapter } from './adapter.ts';
import type { Workload } from './workload.ts';

/** Returns a workload that passes every mistake to `onError`, which must end the run. Only `init` and `adapter` still throw. */
export function guardWorkload(workload: Workload, onError: (error: UserError) => void): Workload {
  const attempt = <T>(name: string, call: () => T, fallback: T): T => {
    try {
      return call();
    } catch (error) {
      onError(toUserError(`the workload's ${name}()`, error));
      return fallback;
    }
  };
  const guardAdapter = (adapter: Adapter): Adapter => ({
    request: (op) => attempt('request', () => adapter.request(op), op),
    complete: (op, outcome) => attempt('complete', () => adapter.complete(op, outcome), outcome),
  });
  const { race, update, isUpdate, adapter, final, hasMore } = workload;
  return {
    ...workload,
    init: (options) => callOrThrow('init', () => workload.init(options)),
    next: (s, at) => attempt('next', () => requireOperation('next', workload.next(s, at)), 'done'),
    ...(race && {
      race: (s, at) =>
        attempt('race', () => requireOptional('race', race.call(workload, s, at)), 'done'),
    }),
    ...(update && {
      update: (s, event) => attempt('update', () => update.call(workload, s, event), undefined),
    }),
    ...(isUpdate && {
      isUpdate: (event) => attempt('isUpdate', () => isUpdate.call(workload, event), false),
    }),
    ...(adapter && {
      adapter: (options) =>
        guardAdapter(callOrThrow('adapter', () => adapter.call(workload, options))),
    }),
    ...(final && {
      final: (s, keys) =>
        attempt(
          'final',
          () => final.call(workload, s, keys)?.map((op) => requireOperation('final', op)),
          [],
        ),
    }),
    ...(hasMore && {
      hasMore: (value) => attempt('hasMore', () => hasMore.call(workload, value), false),
    }),
  };
}

function callOrThrow<T>(name: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    throw toUserError(`the workload's ${name}()`, error);
  }
}

type Step = Op | 'wait' | 'done';

function requireOptional(name: string, step: Step | undefined): Step | undefined {
  return step === undefined ? undefined : requireOperation(name, step);
}

function requireOperation<T extends Step>(name: string, step: T): T {
  const op: unknown = step;
  if (op === 'wait' || op === 'done') return step;
  const nonJson = isObject(op) ? findNonJson(op['value']) : undefined;
  if (nonJson !== undefined)
    throw new WorkloadError(
      `the workload's ${name}() returned a value that contains ${nonJson}.`,
      'Values must be JSON.',
    );
  if (isObject(op) && typeof op['f'] === 'string') return step;
  throw new WorkloadError(
    `the workload's ${name}() returned ${op instanceof Promise ? 'a promise' : JSON.stringify(op)}.`,
    "It must return an operation such as { f: 'read', key, value: null }, 'wait' or 'done'.",
  );
}
