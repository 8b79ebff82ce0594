/** Measures the nesting of brackets in JSON or EDN text without parsing it, which needs neither stack nor memory. */
import { NESTING_MAX } from './limits.ts';

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/** The change in depth that each ASCII character causes outside a string. */
const DEPTH_CHANGE = new Int8Array(128);
for (const bracket of '[{(') DEPTH_CHANGE[bracket.charCodeAt(0)] = 1;
for (const bracket of ']})') DEPTH_CHANGE[bracket.charCodeAt(0)] = -1;

/** Tracks the bracket depth of a text that may arrive in several chunks. */
export class BracketScanner {
  /** Whether the outermost bracket has been closed. */
  hasClosed = false;
  /** Whether the nesting has exceeded `NESTING_MAX`. */
  isTooDeep = false;
  #depth = 0;
  #inString = false;

  scan(text: string): this {
    for (let at = 0; at < text.length && !this.isTooDeep; at++) {
      const c = text.charCodeAt(at);
      if (c === BACKSLASH) at++;
      else if (c === QUOTE) this.#inString = !this.#inString;
      else if (!this.#inString && c < 128 && DEPTH_CHANGE[c] !== 0) {
        this.#depth += DEPTH_CHANGE[c] as number;
        this.hasClosed ||= this.#depth === 0;
        this.isTooDeep = this.#depth > NESTING_MAX;
      }
    }
    return this;
  }
}

/** Returns whether a complete JSON value is nested more than `NESTING_MAX` levels deep. */
export function isTooDeep(text: string): boolean {
  return text.length > 2 * NESTING_MAX && new BracketScanner().scan(text).isTooDeep;
}
