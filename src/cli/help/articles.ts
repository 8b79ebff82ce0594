/** Collects what `hermes help` knows about a term: its definition, its meaning as a label, its rows in the registries and its flags. */
import { explainLabel, LABELS } from '../../base/labels.ts';
import { type Word, WORDS, wordOf } from '../../base/words.ts';
import { FLAG_GROUPS, type FlagGroup } from './flag-groups.ts';
import type { NameRow, NameTable } from './name-tables.ts';

export interface Article {
  readonly entry: Word | undefined;
  /** What a summary's line with this label shows. */
  readonly label: string | undefined;
  /** The whole tables of a topic, or else the rows of the term. */
  readonly tables: readonly NameTable[];
  readonly flagGroup: FlagGroup | undefined;
}

/** Returns undefined for an unknown term. A fault with a shape, such as `kill:one`, is explained by its kind. */
export function findArticle(typed: string, tables: readonly NameTable[]): Article | undefined {
  const term = typed.trim().toLowerCase().replace(/:.*/, '');
  const entry = wordOf(term);
  const label = explainLabel(term);
  const isTopic = ({ topic }: { topic: string }): boolean =>
    entry !== undefined && wordOf(topic) === entry;
  const whole = tables.filter(isTopic);
  const named = selectRows(tables, ({ name }) => name.toLowerCase() === term);
  if (entry !== undefined || named.length > 0)
    return {
      entry,
      label,
      tables: whole.length > 0 ? whole : named,
      flagGroup: FLAG_GROUPS.find(isTopic),
    };

  const aliased = selectRows(tables, ({ aliases = [] }) =>
    aliases.some((alias) => alias.toLowerCase() === term),
  );
  const row = aliased[0]?.rows[0];
  if (row === undefined && label === undefined) return undefined;
  return { entry: row && wordOf(row.name), label, tables: aliased, flagGroup: undefined };
}

function selectRows(tables: readonly NameTable[], matches: (row: NameRow) => boolean): NameTable[] {
  return tables
    .map((table) => ({ ...table, rows: table.rows.filter(matches) }))
    .filter(({ rows }) => rows.length > 0);
}

/** Returns every spelling that has an article. */
export function listTerms(tables: readonly NameTable[]): string[] {
  const rows = tables.flatMap((table) => table.rows);
  return [
    ...WORDS.flatMap(({ word, also = [] }) => [word, ...also]),
    ...Object.keys(LABELS),
    ...rows.flatMap(({ name, aliases = [] }) => [name, ...aliases]),
  ];
}
