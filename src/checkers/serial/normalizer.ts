/** Removes from a state whatever depends on its key, on the time or on chance, so that the states of two keys can be compared. */
import type { Json } from '../../base/operation.ts';
import { type GeneratedValue, listGenerated, maskGenerated } from './generated-values.ts';
import { compilePath, extendPath, listMembers, listParts, ROOT, withoutLetters } from './paths.ts';
import type { Execution } from './serial-events.ts';

const OWN_KEY = 'KEY';
/** With digits after it, the name of the key may also be that of another key, as `run-5` is in `run-51`. */
const AMBIGUOUS_KEY = /KEY\d/;
const EXACT_KEY = /KEY(?!\d)/;
const OTHER_KEY = '<other key>';
const VARIES = '<varies>';

export type MaskedValue = GeneratedValue & { readonly path: string };

/** What the normalization of one state has removed. */
interface Removed {
  readonly values: MaskedValue[];
  /** The lists and objects that lost a part with an ambiguous key. */
  readonly ambiguousPaths: string[];
}

interface Context {
  readonly rename: (text: string) => string;
  readonly epochMs: number;
  /** It is undefined while the noise is being learned, and must therefore remain. */
  readonly removed: Removed | undefined;
}

export class Normalizer {
  /** The paths at which something has been masked or ignored. */
  readonly masked = new Set<string>();
  readonly #ignored: readonly RegExp[];
  /** The paths of the objects whose member names are generated. Such an object is treated as a list of entries. */
  readonly #dictionaries = new Set<string>();
  /** The paths whose values differ between equal serial runs. */
  readonly #noisy = new Set<string>();
  /** The values without digits that equal serial runs share. They are compared even at a noisy path. */
  readonly #words = new Map<string, Set<string>>();
  readonly #examples: (readonly [Execution, Execution])[] = [];
  readonly #cache = new Map<Execution, Map<string, Removed & { readonly state: Json }>>();

  constructor(ignore: readonly string[] = []) {
    this.#ignored = ignore.map(compilePath);
  }

  /** Learns what varies from two serial runs of the same calls. */
  learn(a: Execution, b: Execution): void {
    this.#examples.push([a, b]);
    const { size } = this.#dictionaries;
    while (this.#learnDictionary(a, b));
    if (this.#dictionaries.size === size) return this.#learnNoise(a, b);
    // The paths below a new dictionary have changed.
    this.#cache.clear();
    for (const example of this.#examples) this.#learnNoise(...example);
  }

  /** `positions` gives each call the position, and so the letter, of its counterpart in the execution that is being compared. */
  normalize(execution: Execution, positions?: readonly number[]): Json {
    return this.#getNormalized(execution, positions).state;
  }

  listMasked(execution: Execution): readonly MaskedValue[] {
    return this.#getNormalized(execution).values;
  }

  listAmbiguousPaths(execution: Execution): readonly string[] {
    return this.#getNormalized(execution).ambiguousPaths;
  }

  #getNormalized(
    execution: Execution,
    positions: readonly number[] = [...execution.calls.keys()],
  ): Removed & { readonly state: Json } {
    const states = this.#cache.getOrInsertComputed(execution, () => new Map());
    return states.getOrInsertComputed(positions.join(), () => {
      const removed: Removed = { values: [], ambiguousPaths: [] };
      return { ...removed, state: this.#convert(execution, removed, positions) };
    });
  }

  #learnDictionary(a: Execution, b: Execution): boolean {
    const found = this.#align(a, b, (part) => listMembers(part).map(([name]) => name)).find(varies);
    if (found === undefined || this.#dictionaries.has(found.path)) return false;
    this.#dictionaries.add(found.path);
    return true;
  }

  #learnNoise(a: Execution, b: Execution): void {
    for (const values of this.#align(a, b, (part) => (isMaskable(part) ? [String(part)] : []))) {
      const { path, left, right } = values;
      const words = this.#words.getOrInsertComputed(path, () => new Set<string>());
      const { size } = words;
      // Two observations of one key also share its generated names.
      for (const value of a.key === b.key ? [] : left)
        if (!/\d/.test(value) && right.includes(value)) words.add(withoutLetters(value));
      if (this.#noisy.has(path) ? words.size > size : varies(values)) this.#cache.clear();
      if (varies(values)) this.#noisy.add(path);
    }
  }

  #align(a: Execution, b: Execution, select: (part: Json) => string[]): AlignedValues[] {
    const collect = (execution: Execution): Map<string, string[]> => {
      const values = new Map<string, string[]>();
      for (const [path, part] of listParts(this.#convert(execution)))
        values.getOrInsertComputed(path, () => []).push(...select(part));
      return values;
    };
    const others = collect(b);
    return Array.from(collect(a), ([path, left]) => ({
      path,
      left: left.toSorted(),
      right: others.get(path)?.toSorted() ?? [],
    }));
  }

  #convert(execution: Execution, removed?: Removed, positions?: readonly number[]): Json {
    const { state = null, epochMs } = execution;
    const rename = createRenamer(execution, positions);
    return this.#visit(state, ROOT, { rename, epochMs, removed }) ?? null;
  }

  /** Returns undefined for an ignored path. */
  #visit(value: Json, path: string, context: Context): Json | undefined {
    if (this.#ignored.some((pattern) => pattern.test(path)))
      return this.#mask(path, undefined, context);
    if (isMaskable(value)) return this.#visitScalar(value, path, context);
    if (value === null || typeof value === 'boolean') return value;
    if (Array.isArray(value)) return this.#visitList(value, path, context);
    if (!this.#dictionaries.has(path)) return this.#visitObject(value, path, context);
    const entries = listMembers(value).map(([name, member]) => ({ name, value: member }));
    return this.#visitList(entries, path, context);
  }

  #visitScalar(value: string | number, path: string, context: Context): Json {
    const renamed = context.rename(String(value));
    const text = maskGenerated(renamed, context.epochMs);
    const isNoise = this.#noisy.has(path) && !this.#words.get(path)?.has(withoutLetters(text));
    const generated = text === renamed ? [] : listGenerated(renamed, context.epochMs);
    for (const each of isNoise ? [...generated, { text: withoutLetters(text) }] : generated)
      context.removed?.values.push({ ...each, path });
    if (context.removed && isNoise) return this.#mask(path, VARIES, context);
    if (text !== renamed) return this.#mask(path, text, context);
    return text === String(value) ? value : text;
  }

  /** Sorts the elements, because a query without `ORDER BY` returns them in any order. */
  #visitList(list: readonly Json[], path: string, context: Context): Json {
    const unmasked = { ...context, removed: undefined };
    // An element is kept if only the lists inside it mention other keys.
    const describe = (element: Json): string => {
      const text = context.rename(JSON.stringify(element));
      if (!text.includes(OTHER_KEY)) return text;
      return JSON.stringify(this.#visit(element, `${path}[]`, unmasked) ?? null);
    };
    return this.#selectOwn(list, describe, path, context)
      .map((element) => this.#visit(element, `${path}[]`, context))
      .filter((element) => element !== undefined)
      .map((element) => [JSON.stringify(element), element] as const)
      .toSorted(compareNames)
      .map(([, element]) => element);
  }

  #visitObject(object: Json, path: string, context: Context): Json {
    const all = listMembers(object).map(([name, value]) => [context.rename(name), value] as const);
    const own = this.#selectOwn(all, ([name]) => name, path, context);
    const members = own.flatMap(([name, member]) => {
      const value = this.#visit(member, extendPath(path, name), context);
      return value === undefined ? [] : [[name, value] as const];
    });
    return Object.fromEntries(members.toSorted(compareNames));
  }

  /** A list of all records grows with every key of the run. In any other list, an ambiguous key is the execution's own. */
  #selectOwn<T>(
    parts: readonly T[],
    describe: (part: T) => string,
    path: string,
    context: Context,
  ): readonly T[] {
    const texts = parts.map(describe);
    if (!texts.some(concernsOtherKey)) return parts;
    const isAmbiguous = (text: string): boolean =>
      AMBIGUOUS_KEY.test(text) && !EXACT_KEY.test(text);
    if (texts.some(isAmbiguous)) context.removed?.ambiguousPaths.push(path);
    const isOwn = texts.map((text) => !concernsOtherKey(text) && !isAmbiguous(text));
    const own = parts.filter((_, i) => isOwn[i]);
    return this.#mask(`${path} (other keys)`, own, context);
  }

  #mask<T>(path: string, placeholder: T, { removed }: Context): T {
    if (removed) this.masked.add(path);
    return placeholder;
  }
}

/** The values that two states have at one path. */
interface AlignedValues {
  readonly path: string;
  readonly left: readonly string[];
  readonly right: readonly string[];
}

/** A different number of values is never noise, because that is how a lost or duplicated write appears. */
function varies({ left, right }: AlignedValues): boolean {
  return left.length === right.length && left.some((value, i) => value !== right[i]);
}

function isMaskable(value: Json): value is string | number {
  return typeof value === 'string' || typeof value === 'number';
}

function concernsOtherKey(text: string): boolean {
  return text.includes(OTHER_KEY) && !EXACT_KEY.test(text);
}

function compareNames([a]: readonly [string, Json], [b]: readonly [string, Json]): number {
  return a < b ? -1 : Number(a > b);
}

/** Returns a function that replaces the ids of the calls, those from `prepare`, and the keys. */
function createRenamer(
  { name, key, calls, prepared }: Execution,
  positions: readonly number[] = [...calls.keys()],
): Context['rename'] {
  const names = new Map<string, string>();
  for (const [path, id] of Object.entries(prepared)) if (!names.has(id)) names.set(id, `<${path}>`);
  for (const [i, { id }] of calls.entries())
    names.set(String(id), `<${toLetter(positions[i] as number)}>`);
  const longestFirst = [...names.keys()].toSorted((a, b) => b.length - a.length);
  const ids = new RegExp(`(?:${longestFirst.map(RegExp.escape).join('|') || '[]'})(?!\\d)`, 'g');
  // An application may derive a slug or an identifier from the key.
  const prefix = name.replace(/\d+$/, '').split('-').map(RegExp.escape).join('[-_]');
  const keys = new RegExp(`${prefix}(p?\\d+)`, 'gi');
  return (text) =>
    text
      .replaceAll(ids, (id) => names.get(id) as string)
      .replaceAll(keys, (_, number: string) =>
        number.startsWith(String(key)) ? number.replace(String(key), OWN_KEY) : OTHER_KEY,
      );
}

export function toLetter(position: number): string {
  return String.fromCodePoint(65 + position);
}
