/** Converts a history into the format of another tool. */
import { statSync } from 'node:fs';
import { checksOf } from '../checkers/check-names.ts';
import { inferModel } from '../checkers/models/infer.ts';
import { shellWord } from '../base/shell-word.ts';
import { UserError } from '../base/user-error.ts';
import { type Meant, asMeant } from '../history/normalize/as-meant.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import { columnMap } from '../history/formats/fields.ts';
import { type WrittenFormat, writtenHistory } from '../history/formats/write-history.ts';
import { readHistory } from '../history/read.ts';
import { locate } from '../history/store.ts';
import { writeWhole } from '../history/write-whole.ts';
import { inPlainWords } from '../checkers/analyze/check-events.ts';

export interface Converted {
  readonly file: string;
  readonly out: string;
  readonly format: WrittenFormat;
  readonly events: number;
  readonly notes: readonly string[];
}

/** Reads `history` (a path, run or seed) and writes `out`, compressed if it ends in `.gz`. */
export async function convertHistory(
  history: string,
  out: string,
  {
    to,
    store,
    map,
  }: {
    readonly to?: WrittenFormat | undefined;
    readonly store: string;
    /** The argument of `--map`. */
    readonly map?: string | undefined;
  },
): Promise<Converted> {
  const format = to ?? formatOf(out);
  const located = await locate(history, store);
  if (isSameFile(located.history, out))
    throw new UserError(
      `${out} is the input history, which is never overwritten.`,
      'Choose another output file.',
    );
  const read = await readHistory(located.history, {
    map: map === undefined ? undefined : columnMap(map),
  });
  const meant = read.headed ? undefined : asMeant(read);
  const split = meant === undefined ? read.history : asJudged(meant);
  await writeWhole(out, writtenHistory(split, format));
  const notes =
    format === 'jsonl' ? read.notes : [...read.notes, ...lostIn(out, split, meant ?? read)];
  return { file: located.history, out, format, events: split.events.length, notes };
}

/** The native format uses the models' operation names, and numbers rather than numeric strings. */
function asJudged({ history: given, nilRead }: Meant): History {
  const { history } = inPlainWords(given);
  const silent = nilRead === 'any' && history.events.some(isNilRead);
  return silent ? { ...history, header: { ...history.header, nilRead } } : history;
}

function isNilRead({ f, type, value }: HistoryEvent): boolean {
  return f === 'read' && type === 'ok' && value === null;
}

/** Whether both paths refer to the same file, following links. */
function isSameFile(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) =>
    statSync(path, { bigint: true, throwIfNoEntry: false }),
  );
  return a !== undefined && b !== undefined && a.dev === b.dev && a.ino === b.ino;
}

/**
 * Returns a note with the flags that replace what other formats cannot store: the header and the meaning of nil reads.
 */
function lostIn(
  out: string,
  { header, events }: History,
  { nilRead }: Pick<Meant, 'nilRead'>,
): string[] {
  const { initial = null, consistencyModels } = header;
  const checks = checksOf(header);
  const inferred = inferModel(events, undefined);
  const flags = {
    init: initial === null ? undefined : JSON.stringify(initial),
    'nil-read': nilRead === 'unset' && events.some(isNilRead) ? nilRead : undefined,
    model: 'model' in inferred && inferred.model === header.model ? undefined : header.model,
    checker: checks?.join(','),
    'consistency-models': consistencyModels?.join(','),
  };
  const typed = Object.entries(flags).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name} ${shellWord(value)}`,
  );
  const line = ['hermes check', shellWord(out), ...typed].join(' ');
  return typed.length === 0
    ? []
    : [`${out} cannot store its check settings; check it with: ${line}`];
}

function formatOf(out: string): WrittenFormat {
  const name = out.replace(/\.gz$/, '');
  if (name.endsWith('.jsonl')) return 'jsonl';
  if (name.endsWith('.edn')) return 'edn';
  if (name.endsWith('.json')) return 'elle';
  throw new UserError(
    `cannot infer the format from the extension of ${out}.`,
    'Give --to jsonl, --to edn or --to elle.',
  );
}
