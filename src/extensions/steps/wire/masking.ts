/** Masks the parameters of steps by their names and their form. The history masks the known secrets by their values as well. */
import { isSecretName } from '../../../base/secret-rules.ts';
import { MASK } from '../../../base/secrets.ts';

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
