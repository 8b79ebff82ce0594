/** Converts a history into the format of another tool. */
import { requestedCheckers } from '../checkers/check-names.ts';
import { inferModel } from '../checkers/infer-model.ts';
import { shellQuote } from '../base/shell-quote.ts';
import { UserError } from '../base/user-error.ts';
import { type Conversion, importForConversion } from '../checkers/analyze/import/importer.ts';
import { parseColumnMap } from '../history/import/importer.ts';
import { type OutputFormat, serializeHistory } from '../history/formats/write-history.ts';
import { checkOutput } from '../history/check-output.ts';
import { readHistory } from '../history/read.ts';
import { locate } from '../history/store.ts';
import { writeAtomically } from '../history/write-atomically.ts';
import { orderChoices, Reading } from '../checkers/analyze/reading.ts';
import { isNilRead } from '../history/conventions/value-forms.ts';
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
    map: map === undefined ? undefined : parseColumnMap(map),
  };
  const reading = new Reading(assumptions);
  const input = await readHistory(job.path, { map: job.map, ...orderChoices(reading) });
  const conversion: Conversion = input.hasHeader ? input : importForConversion(input, job, reading);
  const converted = conversion.history;
  const lines = serializeHistory(converted, format);
  await writeAtomically(
    out,
    conversion.omitsHeader && format === 'jsonl' ? omitHeader(lines) : lines,
  );
  const notes = [
    ...input.notes,
    ...[...reading.choices.values()].map(
      ({ id, answer, answers }) =>
        `assumed ${id}=${answer}; use --assume to choose among ${answers.join(', ')}`,
    ),
    ...(format === 'jsonl' ? [] : noteLostSettings(out, conversion)),
  ];
  return { file: located.history, out, format, events: converted.events.length, notes };
}

/** The first event then ends with a tab, which readers ignore, so that `checkOutput` still recognizes the file. */
function* omitHeader(lines: Iterable<string>): Iterable<string> {
  let lineNumber = 0;
  for (const line of lines)
    if (lineNumber++ > 0) yield lineNumber === 2 ? `${line.trimEnd()}\t\n` : line;
}

/**
 * Returns a note with the `hermes check` flags that supply the settings that other formats cannot store: the header and
 * the meaning of nil reads.
 */
function noteLostSettings(
  out: string,
  { history: { header, events }, nilRead }: Conversion,
): string[] {
  const { initial = null, consistencyModels } = header;
  const checks = requestedCheckers(header);
  const inferred = inferModel(events, undefined);
  const flags = {
    init: initial === null ? undefined : JSON.stringify(initial),
    'nil-read': nilRead === 'unset' && events.some(isNilRead) ? nilRead : undefined,
    model: 'model' in inferred && inferred.model === header.model ? undefined : header.model,
    checker: checks?.join(','),
    expect: consistencyModels?.join(','),
  };
  const flagArguments = Object.entries(flags).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name} ${shellQuote(value)}`,
  );
  const command = ['hermes check', shellQuote(out), ...flagArguments].join(' ');
  return flagArguments.length === 0
    ? []
    : [`${out} cannot store its check settings; check it with: ${command}`];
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
