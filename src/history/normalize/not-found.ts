/** Reads that found nothing, and say so in words: `(nil)` as redis-cli prints it, `:not-found`, `undefined`. */
import { plural } from '../../base/figures.ts';
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../event.ts';
import { meaningOf } from './known-names.ts';

const WORDS =
  /^[(<#]?(?:nil|null|none|undefined|absent|missing|empty|n\/a|-|(?:err|key)?[ _-]?not[ _-]?found|(?:err)?no[ _-]?(?:such[ _-]?)?(?:key|value))[)>]?$/i;

/** Does it say that there was nothing, unless somebody wrote it? */
function isAbsenceWord(value: Value): value is string {
  return typeof value === 'string' && value.length < 20 && WORDS.test(value);
}

/**
 * The history with nil in the place of such words, where nobody wrote them and `initial`, the initial values as text,
 * does not hold them. `isOnlyWay`: no read was answered with nil before, so each nil says that there was nothing.
 * Undefined: there are none.
 */
export function withoutAbsenceWords(
  history: History,
  initial = '',
): { readonly history: History; readonly note: string; readonly isOnlyWay: boolean } | undefined {
  const told = history.events.filter(
    ({ value }) => isAbsenceWord(value) && !initial.includes(value),
  );
  const words = new Set(told.filter(isAnswer).map(({ value }) => value));
  if (words.size === 0) return undefined;
  for (const { type, f, value } of history.events)
    if (type === 'invoke' && !isQuestion(f))
      for (const given of Array.isArray(value) ? (value as readonly Value[]) : [value])
        words.delete(given);
  const absent = new Set(told.filter((event) => isAnswer(event) && words.has(event.value)));
  if (absent.size === 0) return undefined;
  const events = history.events.map((e) => (absent.has(e) ? { ...e, value: null } : e));
  const shown = [...words].map((word) => JSON.stringify(word)).join(', ');
  return {
    history: { ...history, events },
    note: `${shown} in ${plural(absent.size, 'answer')} is taken as nil, since nobody wrote it`,
    isOnlyWay: !history.events.some((event) => event.value === null && isAnswer(event)),
  };
}

function isAnswer({ type, f }: HistoryEvent): boolean {
  return type === 'ok' && isQuestion(f);
}

function isQuestion(f: string): boolean {
  return ['read', 'dequeue', 'pop'].includes(meaningOf(f));
}
