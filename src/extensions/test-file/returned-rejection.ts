/** Describes the result of a call, so that the comparison can recognize a rejection that is returned instead of thrown. It is pure. */
import { isObject } from '../../base/json.ts';

const MAX_DEPTH = 6;
/** A text with a digit is usually a name or an id, and says nothing about success. */
const WORDS = /^\D{1,60}$/;

/** Returns the paths of the values other than null, false, 0 and '', and `path=text` for each short text. */
export function describeForm(result: unknown): string[] {
  const entries = new Set<string>();
  addEntries(entries, result, 'result', 0);
  return [...entries];
}

/** A result may contain a file as a list of bytes, so this allocates nothing for each element. */
function addEntries(entries: Set<string>, value: unknown, path: string, depth: number): void {
  if (!value) return;
  if (typeof value !== 'object' || depth === MAX_DEPTH) {
    entries.add(path);
    if (typeof value === 'string' && WORDS.test(value)) entries.add(`${path}=${value}`);
  } else if (Array.isArray(value)) {
    const inner = `${path}.*`;
    for (const element of value) addEntries(entries, element, inner, depth + 1);
  } else
    for (const [name, member] of Object.entries(value))
      addEntries(entries, member, `${path}.${WORDS.test(name) ? name : '*'}`, depth + 1);
}

/** A form has no numbers, so the status of a returned HTTP response needs its own rule. */
export function describeErrorStatus(result: unknown): string | undefined {
  if (!isObject(result)) return undefined;
  const { statusCode, status = statusCode } = result;
  return typeof status === 'number' && status >= 400 && status < 600
    ? `status ${status}`
    : undefined;
}

/** This is only a hint, which a serial call that changes the state overrules. It reveals an action that never succeeds. */
export function suspectError(result: unknown): string | undefined {
  if (result === false) return 'the result false';
  if (!isObject(result)) return undefined;
  const flag = ['ok', 'success'].find((name) => result[name] === false);
  if (flag !== undefined) return `${flag}: false`;
  const errors = describeForm([result['error'], result['errors']]);
  return errors.length > 0 ? 'an error in its result' : undefined;
}
