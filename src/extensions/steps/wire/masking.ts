/** Masks the parameters of steps by their names. The history masks the known secrets by their values as well. */
import { isSecretName, MASK } from '../../../base/secrets.ts';

/** Tables, columns and keys with these words hold the sessions and tokens that an application generates itself. */
const SENSITIVE_WORD =
  /(?:^|[^a-z])(?:sess|sessions?|sid|(?:auth)?tokens?|salt|otp|credentials?)(?![a-z])/i;
const NAMED_VALUE =
  /(["']?)([\w.-]{1,64})\1(\s{0,4}[:=]\s{0,4})("(?:[^"\\]|\\.)*"?|[^\s&,;'"{}[\]]+)/g;

export function isSensitiveName(name: string): boolean {
  return isSecretName(name) || SENSITIVE_WORD.test(name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_'));
}

/** Masks the sensitive members of a value that is itself JSON, a query string or a list of settings. */
export function maskMembers(text: string): string {
  return text.replaceAll(
    NAMED_VALUE,
    (member: string, quote: string, name: string, separator: string, value: string) => {
      const masked = isSensitiveName(name) ? MASK : undefined;
      // A string may hold JSON in turn.
      const inner = value.startsWith('"') ? maskMembers(value.replaceAll('\\"', '"')) : value;
      if (masked === undefined && !inner.includes(MASK)) return member;
      return `${quote}${name}${quote}${separator}${masked ?? inner}`;
    },
  );
}
