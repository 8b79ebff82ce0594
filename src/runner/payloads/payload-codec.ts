/**
 * Converts between the integers of a history and the payloads that the system stores for them. A payload depends only on
 * its integer and the seed, so a compare-and-set works unchanged, and a response can be verified without storing it.
 */
import { createHash } from 'node:crypto';
import type { Value } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';

export interface PayloadSizes {
  /** The size of every payload, or of the largest if the sizes are mixed. */
  readonly bytes: number;
  readonly mixed?: true;
}

/** An upper bound on the mean of mixed sizes, whatever the largest is. */
export const MIXED_MEAN_BYTES = 40_000;
/** Large sizes are rare, so that those near the limit add at most this much to the mean. */
const LIMIT_SHARE_BYTES = 16_384;
/** The letter keeps a truncated payload from being parsed as a number. */
const HEADER = /^v(-?\d{1,16})_/;
/** Matches the description of a damaged payload in JSON. */
export const DAMAGE = /damaged value: [^"]*/;

/** Returns the payloads in a value or in its nested lists, whether or not they are damaged. */
export function listPayloads(value: Value): string[] {
  if (Array.isArray(value)) return value.flatMap(listPayloads);
  return typeof value === 'string' && HEADER.test(value) ? [value] : [];
}

export class PayloadCodec {
  readonly #seed: number;
  readonly #sizes: PayloadSizes | ((id: number) => number);
  /** The strings that were sent unchanged, which are not damaged if they come back. */
  readonly #verbatim = new Set<string>();

  /** `sizes` may also be a function that returns the size of an integer's payload. */
  constructor(seed: number, sizes: PayloadSizes | ((id: number) => number)) {
    this.#seed = seed;
    this.#sizes = sizes;
  }

  /** Replaces each integer with its payload, unless `admit` declines that. */
  readonly encode = (value: Value, admit?: (id: number, bytes: number) => boolean): Value => {
    if (Array.isArray(value)) return value.map((each: Value) => this.encode(each, admit));
    if (typeof value === 'string') this.#verbatim.add(value);
    if (typeof value !== 'number' || !Number.isSafeInteger(value)) return value;
    return admit?.(value, this.#measure(value)) === false ? value : this.#generate(value);
  };

  /** Reverses `encode`. A damaged payload becomes a description, which the checkers report as a value that was never written. */
  readonly decode = (value: Value): Value => {
    if (Array.isArray(value)) return value.map(this.decode);
    const text = toText(value);
    if (text === undefined || this.#verbatim.has(text)) return value;
    // A client returns JSON that it cannot parse with its quotes.
    const actual = text.startsWith('"') ? text.slice(1).replace(/"$/, '') : text;
    const id = Number(HEADER.exec(actual)?.[1]);
    if (Number.isNaN(id))
      return `damaged value: its ${actual.length} bytes do not start with a header`;
    const expected = this.#generate(id);
    return text === expected ? id : describeDamage(id, actual, expected);
  };

  /** The alphabet needs no escaping in JSON, SQL or URLs. */
  #generate(id: number): string {
    const header = `v${id}_`;
    const length = Math.max(0, this.#measure(id) - header.length);
    const hash = createHash('shake256', { outputLength: Math.ceil((length * 3) / 4) });
    return header + hash.update(this.#label(id)).digest('base64url').slice(0, length);
  }

  #measure(id: number): number {
    if (typeof this.#sizes === 'function') return this.#sizes(id);
    const { bytes, mixed } = this.#sizes;
    return mixed ? drawSize(random(this.#label(id)), bytes) : bytes;
  }

  #label(id: number): string {
    return `payload ${this.#seed} ${id}`;
  }
}

/** Prefers sizes just below powers of two and the limit, where a system's own framing crosses a page or a buffer. */
function drawSize(source: Random, limit: number): number {
  const isDrawn = (cost: number): boolean =>
    source.chance(1, Math.max(20, Math.ceil(cost / LIMIT_SHARE_BYTES)));
  const near = (bytes: number): number =>
    Math.min(bytes, limit) - source.below(2 ** source.below(10));
  if (isDrawn(limit)) return near(limit);
  for (let power = 2 ** 15; power < limit; power *= 2) if (isDrawn(8 * power)) return near(power);
  if (source.chance(1, 2)) return near(2 ** source.between(9, 14));
  return source.below(Math.min(limit, 2 ** source.between(4, 13)));
}

function toText(value: Value): string | undefined {
  if (typeof value === 'string') return value;
  const bytes = (value as { readonly b64?: unknown } | null)?.b64;
  return typeof bytes === 'string' ? Buffer.from(bytes, 'base64').toString('latin1') : undefined;
}

/** The description quotes nothing, because the damage may consist of another application's data. */
function describeDamage(id: number, actual: string, expected: string): string {
  let offset = 0;
  while (offset < expected.length && actual[offset] === expected[offset]) offset++;
  const length = actual.length === expected.length ? '' : ` (${actual.length} were returned)`;
  return `damaged value: the payload of ${id} differs at byte ${offset} of ${expected.length}${length}`;
}
