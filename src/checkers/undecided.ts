/** Describes why a key or a whole history could not be decided. */
import { capitalize, plural } from '../base/format.ts';
import type { Value } from '../base/operation.ts';
import type { KeyName } from './calls.ts';
import { NOT_ATOMIC } from './serial/serial-events.ts';
import type { Unknown, UnknownReason, Verdict } from './verdict.ts';

/** The reason why a check reached no verdict. `key` is absent if the reason applies to the whole history. */
export interface Undecided {
  readonly key?: KeyName;
  readonly reason: UnknownReason;
  readonly why: string;
  readonly detail?: Readonly<Record<string, Value>> | undefined;
}

/**
 * Describes a linearizability search that reached its iteration or memory limit at the completion of `invoke`, while `width`
 * operations were concurrent.
 */
export function limitReached(
  key: KeyName,
  invoke: { readonly f: string; readonly index: number },
  { reason, width }: { readonly reason: 'budget' | 'memory'; readonly width: number },
): Undecided {
  const limit = reason === 'budget' ? 'iteration' : 'memory';
  const why = `${capitalize(keyName(key))}: the search reached its ${limit} limit at the completion of the ${invoke.f} at event ${invoke.index}, with ${plural(width, 'concurrent operation')}.`;
  return { key, reason, why, detail: { event: invoke.index, width } };
}

/** Returns the unknown verdict for a history in which nothing could be checked. */
export function unknownVerdict(reason: UnknownReason, why: string): Unknown {
  return { valid: 'unknown', checker: 'none', operations: 0, keys: 0, reason, why };
}

/** Returns why a check is incomplete, whether or not it has found an anomaly. A difference from serial runs is a failure instead. */
export function findUndecided(verdict: Verdict): Pick<Unknown, 'reason' | 'why'> | undefined {
  const { remainder } = verdict;
  if (verdict.valid === 'unknown' && verdict.reason !== NOT_ATOMIC) return verdict;
  return remainder && 'reason' in remainder ? remainder : undefined;
}

/** An anomaly decides the verdict, but `--known` must not accept a history of which a part was never checked. */
export function toRemainder(undecided: Undecided | undefined): Pick<Verdict, 'remainder'> {
  return undecided === undefined
    ? {}
    : { remainder: { reason: undecided.reason, why: undecided.why } };
}

export function keyName(key: KeyName): string {
  return key === undefined ? 'the history' : `key ${key}`;
}
