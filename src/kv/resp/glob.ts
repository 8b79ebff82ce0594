/** Matches Latin-1 strings against a pattern with Redis's `*`, `?`, `[…]` and `\`. */
export class Glob {
  /** The number of pattern characters that all matches have examined. */
  steps = 0;
  readonly #pattern: string;
  /** The position of the next element of the pattern. */
  #at = 0;

  constructor(pattern: string) {
    this.#pattern = pattern;
  }

  /**
   * Returns undefined if the match needs more than `maxSteps`. A mismatch returns only to the last `*`, so the steps are at
   * most the product of the two lengths.
   */
  matches(text: string, maxSteps = Infinity): boolean | undefined {
    const pattern = this.#pattern;
    // As in Redis, `**` does not match the empty string.
    if (pattern === '*' || text === '') return pattern === '*' || pattern === '';
    const lastStep = this.steps + maxSteps;
    let afterStar = -1;
    let starEnd = 0;
    this.#at = 0;
    for (let i = 0; ++this.steps <= lastStep;) {
      if (pattern[this.#at] === '*') {
        afterStar = ++this.#at;
        starEnd = i;
        if (afterStar === pattern.length) return true;
      } else if (i === text.length) return this.#at >= pattern.length;
      else if (this.#matchElement(text[i] as string)) i++;
      else if (afterStar < 0) return false;
      else {
        this.#at = afterStar;
        i = ++starEnd;
      }
    }
    return undefined;
  }

  #matchElement(char: string): boolean {
    const first = this.#pattern[this.#at++];
    if (first === '[') return this.#matchClass(char);
    if (first === '\\' && this.#at < this.#pattern.length)
      return this.#pattern[this.#at++] === char;
    return first === '?' || first === char;
  }

  /** As in Redis, the end of the pattern closes a class, and a range may be reversed or end with `]`. */
  #matchClass(char: string): boolean {
    const pattern = this.#pattern;
    const isNegated = pattern[this.#at] === '^';
    if (isNegated) this.#at++;
    let isMember = false;
    for (; this.#at < pattern.length; this.steps++) {
      let from = pattern[this.#at++] as string;
      if (from === ']') break;
      let to = from;
      if (from === '\\' && this.#at < pattern.length) from = to = pattern[this.#at++] as string;
      else if (pattern[this.#at] === '-' && this.#at + 1 < pattern.length) {
        to = pattern[this.#at + 1] as string;
        this.#at += 2;
      }
      isMember ||= (from <= char && char <= to) || (to <= char && char <= from);
    }
    return isMember !== isNegated;
  }
}
