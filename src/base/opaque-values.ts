/** Recognizes the long values that are no words or numbers, and may therefore be secrets or encode them. */

/** The characters of base64, base64url and hexadecimal text, also if it is escaped for JSON or a URL. */
const ENCODED_TEXT = /[\w+/=%\\-]{16,}/g;
const ENCODED_PART = /[a-z\d]+/gi;
/** A number, or a name such as `createdAt`, `HGETALL` or `utf8`. */
const READABLE_PART =
  /^(?:\d{1,20}|(?:[a-z]{1,20}|[A-Z]{1,20}|[a-z]{0,20}(?:[A-Z][a-z]{1,20})+(?:ID|URL)?)\d{0,3})$/;
const MIN_OPAQUE_LENGTH = 16;

/**
 * Replaces each long opaque value, by default with its length. The readable parts around it remain, such as the other
 * segments of a path. So do the names in a step's `shape`, which is stored in any case.
 */
export function hideOpaqueValues(
  text: string,
  shape: string,
  replace = (value: string): string => `<${value.length} bytes>`,
): string {
  const names = new Set(shape.match(ENCODED_PART));
  return text.replaceAll(ENCODED_TEXT, (run) => {
    const parts = [...run.matchAll(ENCODED_PART)].filter(
      ([part]) => !READABLE_PART.test(part) && !names.has(part),
    );
    if (parts.map(([part]) => part).join('').length < MIN_OPAQUE_LENGTH) return run;
    const { index: start } = parts[0] as RegExpExecArray;
    const { 0: last, index } = parts.at(-1) as RegExpExecArray;
    const rest = run.slice(index + last.length).replace(/^=+$/, '');
    return run.slice(0, start) + replace(run.slice(start, run.length - rest.length)) + rest;
  });
}

export function listOpaqueValues(text: string): string[] {
  const values: string[] = [];
  hideOpaqueValues(text, '', (value) => {
    values.push(value);
    return value;
  });
  return values;
}
