/**
 * Interprets `--init` for a history. The argument is parsed as JSON, or else in whichever other syntax is consistent
 * with the history.
 */
import type { Value } from '../../base/operation.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import { EdnMap, ednValue, parseFormAt } from '../../history/formats/edn.ts';
import { type Initials, keysOf } from '../../history/initial-writes.ts';
import { converterFor, containsText } from '../../history/conventions/canonical-text.ts';
import { itemsOf } from '../../history/written.ts';
import type { CheckJob } from './check-types.ts';

interface InitialValues {
  /** The initial value of every key. */
  readonly initial?: Value | undefined;
  readonly initials?: Initials | undefined;
}

/**
 * Resolves the initial values, converting numbers to strings if the history stores them as strings. `hasHeader` marks a
 * native hermes history, which needs no such conversion.
 */
export function resolveInitialValues(
  job: CheckJob,
  history: History,
  hasHeader: boolean,
): InitialValues & { readonly notes: readonly string[] } {
  const argument = job.request.initial;
  const alternative = parseAlternativeSyntax(argument);
  const useAlternative =
    alternative !== undefined &&
    !containsText(history, argument as string) &&
    hasKeys(history, alternative);
  const { initial, initials } = useAlternative
    ? alternative
    : { initial: argument, initials: job.initials };
  const notes = useAlternative
    ? [
        `--init was parsed as ${JSON.stringify(initials ?? initial)} because the history does not contain it as a string`,
      ]
    : [];
  if (hasHeader || (initial === undefined && initials === undefined))
    return { initial, initials, notes };
  const coerce = converterFor(history);
  return {
    initial: initial === undefined ? undefined : coerce(initial),
    initials:
      initials && Object.fromEntries(Object.entries(initials).map(([key, x]) => [key, coerce(x)])),
    notes,
  };
}

/**
 * Parses the alternative syntaxes `x=1,y=2` and `{x: 1}`, and EDN such as `{:x 1}`, `[1 2]`, `:empty` or `nil`. Returns
 * undefined if none applies.
 */
export function parseAlternativeSyntax(text: Value | undefined): InitialValues | undefined {
  if (typeof text !== 'string' || !/^[[{:]|=|^nil$/.test(text)) return undefined;
  const edn = text.startsWith('{')
    ? text.replaceAll("'", '"').replaceAll(/(?<=[\w"])[:=]/g, ' ')
    : text.replace(/^.+=.+$/, (pairs) => `{${pairs.replaceAll('=', ' ')}}`);
  const parsed = parseFormAt(edn);
  if (parsed?.isLast !== true) return undefined;
  const value = ednValue(parsed.form);
  if (!(parsed.form instanceof EdnMap)) return { initial: value };
  return { initials: Object.fromEntries(value as readonly (readonly Value[])[]) as Initials };
}

/** Returns whether a 0 may be the zero value that a program records for a key that was never written. */
export function mayStartAtZero(
  { external, nilRead }: { readonly external: boolean; readonly nilRead: 'any' | 'unset' },
  { initial }: { readonly initial?: Value | undefined },
): boolean {
  return external && nilRead === 'unset' && initial === undefined;
}

export function observesZero({ type, f, value, result }: HistoryEvent): boolean {
  return (
    type === 'ok' &&
    (f === 'read' ? value : f === 'cas' ? itemsOf(value)[0] : f === 'getset' && result) === 0
  );
}

function hasKeys(history: History, { initials }: InitialValues): boolean {
  const keys = keysOf(history);
  return initials === undefined || Object.keys(initials).some((name) => keys.has(name));
}
