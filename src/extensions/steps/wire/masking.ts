/** Masks the parameters of steps by their names and their form. The history masks the known secrets by their values as well. */
import { isSecretName, MASK } from '../../../base/secrets.ts';

/** Tables, columns and keys with these words hold the sessions and tokens that an application generates itself. */
const SENSITIVE_WORD =
  /(?:^|[^a-z])(?:sess|sessions?|sid|(?:auth)?tokens?|salt|otp|credentials?)(?![a-z])/i;
/** The quotes of a name are escaped if a string holds JSON in turn, and a form may put a name in brackets. */
const MEMBER_NAME = /(?<![\w.-])([\w.-]+)(?:\\{0,7}["']|\]|%5D)?\s{0,4}(?:=>|[:=])\s{0,4}/g;
/** PHP serializes a member as `s:4:"name";VALUE`, and a variable of a session as `name|VALUE`. */
const PHP_MEMBER_NAME = /(?<![\w.-])([\w.-]+)(?:\\{0,7}";|\|)(?=[saOid]:\d)/g;
/** A structured value is taken to extend to the end of the text. */
const MEMBER_VALUE =
  /^(?:(\\*["'])[^]*?(?:(?<!\\)\1|$)|[{[][^]*|(?:(?:Basic|Bearer) )?[^\s&,;'"}\]]*)/;

/** The characters of base64, base64url and hexadecimal text, also if it is escaped for JSON or a URL. */
const ENCODED_TEXT = /[\w+/=%\\-]{16,}/g;
const ENCODED_PART = /[a-z\d]+/gi;
/** A number, or a name such as `createdAt`, `HGETALL` or `utf8`. */
const READABLE_PART =
  /^(?:\d{1,20}|(?:[a-z]{1,20}|[A-Z]{1,20}|[a-z]{0,20}(?:[A-Z][a-z]{1,20})+(?:ID|URL)?)\d{0,3})$/;
const MIN_OPAQUE_LENGTH = 16;

export function isSensitiveName(name: string): boolean {
  return isSecretName(name) || SENSITIVE_WORD.test(name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_'));
}

/** Masks the sensitive members of a value that is itself JSON, a query string or a list of settings. */
export function maskMembers(whole: string): string {
  const text = maskPhpMembers(whole);
  let masked = '';
  let end = 0;
  for (const { 0: head, 1: name = '', index } of text.matchAll(MEMBER_NAME)) {
    if (index < end || !isSensitiveName(name)) continue;
    const start = index + head.length;
    const [value = ''] = MEMBER_VALUE.exec(text.slice(start)) ?? [];
    masked += text.slice(end, start) + (value && MASK);
    end = start + value.length;
  }
  return masked + text.slice(end);
}

/** PHP does not escape the quotes in a string, so everything after the first sensitive name is masked. */
function maskPhpMembers(text: string): string {
  for (const { 0: head, 1: name = '', index } of text.matchAll(PHP_MEMBER_NAME))
    if (isSensitiveName(name)) return text.slice(0, index + head.length) + MASK;
  return text;
}

/** Masks the words that look generated, such as the id in `session_5f3a9c1e`. */
export function maskIds(text: string): string {
  return text.replaceAll(/[a-z\d]{6,}/gi, (word) => (/\d|.{16}/.test(word) ? MASK : word));
}

/**
 * Replaces each long opaque value with its length, because it may be a secret or encode one. The readable parts around it
 * remain, such as the other segments of a path. So do the names in the step's shape, which is stored in any case.
 */
export function hideOpaqueValues(text: string, shape: string): string {
  const names = new Set(shape.match(ENCODED_PART));
  return text.replaceAll(ENCODED_TEXT, (run) => {
    const parts = [...run.matchAll(ENCODED_PART)].filter(
      ([part]) => !READABLE_PART.test(part) && !names.has(part),
    );
    if (parts.map(([part]) => part).join('').length < MIN_OPAQUE_LENGTH) return run;
    const { index: start } = parts[0] as RegExpExecArray;
    const { 0: last, index } = parts.at(-1) as RegExpExecArray;
    const rest = run.slice(index + last.length).replace(/^=+$/, '');
    return `${run.slice(0, start)}<${run.length - start - rest.length} bytes>${rest}`;
  });
}
