/** Keeps the credentials that a test sends out of its history, even if the service returns them. */
import { getOrCreate } from '../../base/get-or-create.ts';
import type { Json } from '../../base/operation.ts';
import { MASK, redact } from '../../base/secrets.ts';

/** An idempotency key is not a credential, so a plain `key` does not match. */
const SECRET_NAME =
  /auth|cookie|passw|secret|credential|signature|session|jwt|(?<!(?:fenc\w*|page|next|continuation)[-_]?)token$|(?:api|access|private)[-_]?key/i;
const SECRET_FIELD =
  /^(?:authorization|(?:set-)?cookie|password|jwt|token|\w*secret|(?:access|refresh|id|auth|session)[-_]?token|(?:x-)?api[-_]?key)$/i;
const WORD = /[\w.~+/%-]+=*/g;
const MIN_LENGTH = 6;

export class Credentials {
  /** Each credential has a mask of its own, so that the recorded values are equal only if the real ones were. */
  readonly #masks = new Map<string, string>();

  /** Remembers the credentials of a request. `own` is the prefix of the run's keys, which are never secret. */
  collect(url: URL, headers: Readonly<Record<string, string>>, own: string): void {
    const named = [...url.searchParams, ...Object.entries(headers)]
      .filter(([name]) => SECRET_NAME.test(name.replace(/author(?!iz)/i, '')))
      .map(([, value]) => String(value).replace(/^(?:Basic|Bearer|Token) /i, ''));
    for (const value of [decodeURIComponent(url.password), ...named])
      for (const word of value.replaceAll(/(?:^|; *)[\w.-]+=(?=[^=])/g, ' ').match(WORD) ?? [])
        if (word.length >= MIN_LENGTH && !word.startsWith(own)) this.#mask(word);
  }

  maskText(text: string): string {
    const masked = this.#masks.size === 0 ? text : text.replaceAll(WORD, this.#maskWord);
    return redact(masked);
  }

  maskValue(value: Json, name = ''): Json {
    if (typeof value === 'string')
      return SECRET_FIELD.test(name) && value.length >= MIN_LENGTH
        ? this.#mask(value)
        : this.maskText(value);
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map((each: Json) => this.maskValue(each, name));
    return Object.fromEntries(
      Object.entries(value).map(([field, each]) => [field, this.maskValue(each as Json, field)]),
    );
  }

  /** A credential may be followed by a full stop, or be one segment of a path. */
  readonly #maskWord = (word: string): string =>
    this.#masks.get(word) ??
    word.replaceAll(/[\w~+%-]+(?:\.[\w~+%-]+)*/g, (part) => this.#masks.get(part) ?? part);

  #mask(secret: string): string {
    return getOrCreate(this.#masks, secret, () => `${MASK}${this.#masks.size + 1}`);
  }
}
