/** Converts a history into the format of another tool. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { shellQuote } from '../base/shell-quote.ts';
import { UserError } from '../base/user-error.ts';
import { checkJob } from '../checkers/analyze/check-job.ts';
import type { CheckJob } from '../checkers/analyze/check-types.ts';
import type { Verdict } from '../checkers/verdict.ts';
import { findJepsenRun } from '../history/jepsen-run.ts';
import { createSpoolDirectory } from '../history/spool.ts';
import { completeResults, importForConversion } from '../checkers/analyze/import/importer.ts';
import { parseColumnMap } from '../history/import/importer.ts';
import { type OutputFormat, serializeHistory } from '../history/formats/write-history.ts';
import { checkOutput } from '../history/check-output.ts';
import { readHistory } from '../history/read.ts';
import { locate } from '../history/store.ts';
import { writeAtomically } from '../history/write-atomically.ts';
import { nameVerdict, readerChoices, Reading } from '../checkers/analyze/reading.ts';
import { parseAssumptions } from './check-flags.ts';

export interface ConversionResult {
  readonly file: string;
  readonly out: string;
  readonly format: OutputFormat;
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
    assume,
  }: {
    readonly to?: OutputFormat | undefined;
    readonly store: string;
    /** The argument of `--map`, which maps the input's columns to event fields. */
    readonly map?: string | undefined;
    readonly assume?: readonly string[] | undefined;
  },
): Promise<ConversionResult> {
  const format = to ?? inferFormat(out);
  const located = await locate(history, store);
  checkOutput(out, format, [located.history]);
  const assumptions = parseAssumptions(assume);
  const job = {
    assumptions,
    path: located.history,
    request: {},
    jepsenRun: await findJepsenRun(located.history),
    map: map === undefined ? undefined : parseColumnMap(map),
  };
  const reading = new Reading(assumptions);
  const recorded = await readHistory(job.path, { map: job.map, ...readerChoices(reading) });
  const input = await completeResults(recorded, job);
  const converted = input.hasHeader ? input.history : importForConversion(input, job, reading);
  const serialize = (hasHeader: boolean): Iterable<string> =>
    serializeHistory(converted, format, hasHeader);
  // A header would rule out the other models, and Jepsen's formats need none for a history that follows Jepsen's conventions.
  const prefersHeader = input.hasHeader || (format === 'jsonl' && !reading.choices.has('model'));
  const isCopy = input.hasHeader && format === 'jsonl';
  const hasHeader =
    isCopy || (await keepVerdict(job, reading, serialize, [prefersHeader, !prefersHeader]));
  await writeAtomically(out, serialize(hasHeader));
  const notes = [
    ...input.notes,
    ...[...reading.choices.values()].map(
      ({ id, answer, answers }) =>
        `assumed ${id}=${answer}; use --assume to choose among ${answers.join(', ')}`,
    ),
  ];
  return { file: located.history, out, format, events: converted.events.length, notes };
}

let trialDirectory: string | undefined;

/** Returns the first of the choices for a header with which the output has the verdict of the input. Throws a `UserError` if there is none. */
async function keepVerdict(
  job: CheckJob,
  reading: Reading,
  serialize: (hasHeader: boolean) => Iterable<string>,
  choices: readonly [boolean, boolean],
): Promise<boolean> {
  const expected = await findVerdict(job);
  if (expected === undefined || hasReachedLimit(expected)) return choices[0];
  const path = join((trialDirectory ??= createSpoolDirectory()), crypto.randomUUID());
  let first: Verdict | undefined;
  try {
    for (const hasHeader of choices) {
      await writeAtomically(path, serialize(hasHeader));
      const found = await findVerdict({ path, request: {} });
      if (found?.valid === expected.valid) return hasHeader;
      first ??= found;
    }
  } finally {
    await rm(path, { force: true });
  }
  const assumptions = [...reading.choices.values()].map(({ id, answers }) =>
    answers.map((answer) => `--assume ${shellQuote(`${id}=${answer}`)}`).join(' or '),
  );
  throw new UserError(
    `cannot convert ${job.path}: it is ${nameVerdict(expected)}, but the output would be ${first === undefined ? 'unreadable' : nameVerdict(first)}.`,
    expected.valid === 'unknown' && assumptions.length > 0
      ? `The file has several readings. Choose one with ${assumptions.join(', and with ')}.`
      : 'The format cannot hold everything that the verdict depends on. Keep the original file for hermes check.',
  );
}

/** A history that needs flags, such as a custom model, has no verdict without them. */
async function findVerdict(job: CheckJob): Promise<Verdict | undefined> {
  try {
    return (await checkJob({ ...job, verdictOnly: true })).verdict;
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

function hasReachedLimit(verdict: Verdict): boolean {
  return verdict.valid === 'unknown' && ['budget', 'memory'].includes(verdict.reason);
}

function inferFormat(out: string): OutputFormat {
  const name = out.replace(/\.gz$/, '');
  if (name.endsWith('.jsonl')) return 'jsonl';
  if (name.endsWith('.edn')) return 'edn';
  if (name.endsWith('.json')) return 'elle';
  throw new UserError(
    `cannot infer the format from the extension of ${out}.`,
    'Specify --to jsonl, --to edn or --to elle.',
  );
}
