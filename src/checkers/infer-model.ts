/** Infers the model for a history when neither the user nor the header specifies one. */
import { given } from '../base/given.ts';
import type { HistoryEvent } from '../history/event.ts';
import { TXN_KINDS, isTxnKind } from '../history/columnar/txns.ts';
import { isWriting } from '../history/written.ts';
import { findFittingName } from './fitting-names.ts';
import { inferKind } from './elle/txns.ts';
import { MODEL_NAMES, OPERATIONS, isModelName } from './models/models.ts';

export type InferredModel =
  | { readonly model: string; readonly how: 'named' | 'inferred from the operations' }
  /** No model applies. `candidates` lists the plausible ones, and `alternative` holds another flag that may help. */
  | { readonly why: string; readonly candidates: readonly string[]; readonly alternative?: Flag };

type Flag = readonly [name: string, value: string];

/** The operations that belong to a property instead of a model. */
const PROPERTY_OPERATIONS: ReadonlyMap<string, string> = new Map([
  ['transfer', 'bank'],
  ['drain', 'total-queue'],
  ['watch', 'watch-log'],
]);

/**
 * Returns a flag that may make the operations checkable. `--map` helps only if it completes a pair of operations, an
 * operation that stores a value needs an argument, and the results must fit.
 */
function suggestFlag(
  events: readonly HistoryEvent[],
  names: ReadonlySet<string>,
  unsupported: readonly string[],
): Flag | undefined {
  for (const [f, checker] of PROPERTY_OPERATIONS) if (names.has(f)) return ['checker', checker];
  const pair = OPERATION_PAIRS.find((each) => each.filter((f) => names.has(f)).length === 1);
  const missing = pair?.find((f) => !names.has(f)) ?? (names.size === 1 ? 'write' : undefined);
  if (missing === undefined || unsupported.length !== 1) return undefined;
  const name = unsupported[0] as string;
  const hasArgument = events.some(
    ({ type, f, value }) => type === 'invoke' && f === name && value !== null,
  );
  if (!hasArgument && isWriting(missing)) return undefined;
  const fitting = findFittingName(events, name, missing, pair ?? ['write', 'read']);
  return fitting === undefined ? undefined : ['map', `${fitting}=${name}`];
}

const OPERATION_PAIRS: readonly (readonly [update: string, read: string])[] = [
  ['acquire', 'release'],
  ['enqueue', 'dequeue'],
  ['push', 'pop'],
  ['write', 'read'],
];

/** Returns the named model if it is built in. Without a name, infers a model from the operations. */
export function inferModel(
  events: readonly HistoryEvent[],
  named: string | undefined,
): InferredModel {
  if (named !== undefined)
    return isModelName(named) || isTxnKind(named)
      ? { model: named, how: 'named' }
      : {
          why: `unknown built-in model "${named}"`,
          candidates: [...MODEL_NAMES, ...TXN_KINDS],
        };
  const seen = new Set<string>();
  for (const event of events) seen.add(event.f);
  const fs = [...seen].filter((f) => f !== 'read');
  if (fs.includes('txn')) {
    const kind = inferKind(events);
    return kind !== undefined
      ? { model: kind, how: 'inferred from the operations' }
      : {
          why: 'its transactions are neither list-append nor rw-register',
          candidates: [...TXN_KINDS, 'multi-register'],
        };
  }
  const unsupported = fs.filter(
    (f) => !Object.values(OPERATIONS).some((known) => known.includes(f)),
  );
  if (unsupported.length > 0)
    return {
      why: `no built-in model supports the operation "${unsupported[0]}"`,
      candidates: [],
      ...given({ alternative: suggestFlag(events, seen, unsupported) }),
    };
  const by = 'inferred from the operations' as const;
  const only = (...names: readonly string[]): boolean =>
    fs.length > 0 && fs.every((f) => names.includes(f));
  if (only('acquire', 'release')) return { model: 'mutex', how: by };
  if (only('get', 'put', 'append', 'getappend') && (fs.length > 1 || fs[0] !== 'append'))
    return { model: 'append-kv', how: by };
  if (only('push', 'pop')) return { model: 'stack', how: by };
  if (only('enqueue', 'dequeue')) return { model: 'queue', how: by };
  if (seen.has('cas-version')) return { model: 'revision-register', how: by };
  const readsLists = events.some(
    (e) => e.f === 'read' && e.type === 'ok' && Array.isArray(e.value),
  );
  if (
    seen.has('add') &&
    Array.isArray(events.find((e) => e.f === 'add' && e.type === 'ok')?.result)
  )
    return {
      why: 'its additions return lists, unlike those of a set or a counter',
      candidates: ['set', 'counter'],
    };
  if (only('add', 'remove', 'contains') && (readsLists || fs.some((f) => f !== 'add')))
    return { model: 'set', how: by };
  const appends = fs.includes('append');
  if (appends && fs.length > 1)
    return {
      why: `no single model supports the operations ${fs.join(', ')}`,
      candidates: ['append-list', 'cas-register'],
    };
  if (appends) return { model: 'append-list', how: by };
  if (fs.length > 0 && fs.every((f) => f === 'add')) return { model: 'counter', how: by };
  return { model: fs.every((f) => f === 'write') ? 'register' : 'cas-register', how: by };
}
