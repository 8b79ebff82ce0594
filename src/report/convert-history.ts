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

/** Reads `history` (a path, run or seed) and writes `out`, compressed for `.gz`. Throws a `UserError`. */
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
    /** As `--map` takes it. */
    readonly map?: string | undefined;
  },
): Promise<Converted> {
  const format = to ?? formatOf(out);
  const located = await locate(history, store);
  if (isSameFile(located.history, out))
    throw new UserError(
      `${out} is the history itself, which stays as it was recorded.`,
      'Name another file to write.',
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

/** In our own format operations have the names that models know, and numbers are no text. */
function asJudged({ history: given, nilRead }: Meant): History {
  const { history } = inPlainWords(given);
  const silent = nilRead === 'any' && history.events.some(isNilRead);
  return silent ? { ...history, header: { ...history.header, nilRead } } : history;
}

function isNilRead({ f, type, value }: HistoryEvent): boolean {
  return f === 'read' && type === 'ok' && value === null;
}

/** True: both paths lead to the same file, by links too. */
function isSameFile(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) =>
    statSync(path, { bigint: true, throwIfNoEntry: false }),
  );
  return a !== undefined && b !== undefined && a.dev === b.dev && a.ino === b.ino;
}

/** A note with the flags for what other tools' formats have no place for: all of the header, and what a read of nil says. */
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
  return typed.length === 0 ? [] : [`${out} cannot say how it is judged: ${line}`];
}

function formatOf(out: string): WrittenFormat {
  const name = out.replace(/\.gz$/, '');
  if (name.endsWith('.jsonl')) return 'jsonl';
  if (name.endsWith('.edn')) return 'edn';
  if (name.endsWith('.json')) return 'elle';
  throw new UserError(
    `the ending of ${out} does not tell a form.`,
    'Give --to jsonl, --to edn or --to elle.',
  );
}
