/** Replaces the names of the MySQL databases that a file selects or defines with those of the run's own. */
import { listAllStatements } from '../script.ts';
import {
  DATABASE_STATEMENT,
  DEFINER,
  listNames,
  listQualifiers,
  listTargets,
  normalizeName,
} from '../statement-kinds.ts';
import type { SandboxContext } from './sandbox.ts';

/** Matches strings and whole names. The groups are set for a qualified name. */
const TOKEN =
  /'[^'\\]*(?:\\[^][^'\\]*)*'|"[^"\\]*(?:\\[^][^"\\]*)*"|(`[^`]*`|[\w$]+)(?:\s*\.\s*(`[^`]*`|[\w$]+))?/g;
const CHARACTER_SET = /\b(?:CHARACTER SET|CHARSET|COLLATE)[ =]+['`]?\w+['`]?/gi;
const NO_OPERATION = 'DO 0';

export class Redirection {
  /** The run's databases. The first one is selected at the start. */
  readonly databases: readonly string[];
  /** The names that they replace, in the same order. */
  readonly originals: readonly string[];
  readonly #byName: ReadonlyMap<string, string>;
  /** A table may have the name of its database, so a qualifier is replaced only before an object that the file defines. */
  readonly #objects: ReadonlySet<string>;

  /** `sources` are further databases whose objects the file defines without naming them. */
  constructor({ script, name }: SandboxContext, sources: readonly string[]) {
    const codes = listAllStatements(script).map(({ code }) => code);
    const selected = codes.flatMap((code) => DATABASE_STATEMENT.exec(code)?.[2] ?? []);
    const targets = codes.flatMap(listTargets);
    const names = new Set([
      ...selected.map(normalizeName),
      ...targets.flatMap(listQualifiers),
      ...sources,
    ]);
    this.#byName = new Map([...names].map((each, i) => [each, i === 0 ? name : `${name}_${i}`]));
    this.originals = [...names];
    this.databases = [...new Set([name, ...this.#byName.values()])];
    this.#objects = new Set(targets.flatMap(listNames).map((each) => each.name));
  }

  /** Returns the text to send for a statement. Without DEFINER, a routine runs as the login that creates it. */
  apply(code: string, text: string): string {
    const [, verb = '', selected] = DATABASE_STATEMENT.exec(code) ?? [];
    if (selected === undefined)
      return this.#replaceQualifiers(
        /^(?:CREATE|ALTER)/i.test(code) ? text.replace(DEFINER, '') : text,
      );
    const database = this.#byName.get(normalizeName(selected));
    if (/^USE/i.test(verb)) return `USE ${database}`;
    const options = code.match(CHARACTER_SET);
    return options === null ? NO_OPERATION : `ALTER DATABASE ${database} ${options.join(' ')}`;
  }

  #replaceQualifiers(text: string): string {
    if (this.#byName.size === 0) return text;
    return text.replaceAll(TOKEN, (token, qualifier = '', object = '') => {
      const database = this.#byName.get(normalizeName(qualifier as string));
      const isDefined = this.#objects.has(normalizeName(object as string));
      return database !== undefined && isDefined ? `${database}.${object}` : token;
    });
  }
}
