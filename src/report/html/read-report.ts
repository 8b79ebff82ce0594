/** Writes the HTML report of a run or a standalone history. */
import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { rememberSecrets } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import { readHistory } from '../../history/read.ts';
import { type Located, locate } from '../../history/store.ts';
import { rememberPublicValues } from '../../runner/plan/public-values.ts';
import { readLogExcerpt } from '../../runner/run/logs/log-excerpt.ts';
import { readPlan, readResults } from '../../runner/run/results/read-run.ts';
import { readSamples } from '../../runner/run/results/read-samples.ts';
import { checkArgument, type FileReport } from '../../checkers/analyze/check-argument.ts';
import { checkOutput } from '../../history/check-output.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import type { ReportInput } from './report-input.ts';
import { listRunFiles, updateLinks } from './update-links.ts';
import { runPage } from './run-page.ts';
import { loadReportHistory } from './report-history.ts';

export interface ReportOptions {
  readonly store: string;
  /** The output file. The default is `report.html` in the run directory, or `NAME.report.html` next to the history. */
  readonly out: string | undefined;
}

/** The output of `hermes report --json`. */
export interface ReportDocument {
  readonly file: string;
  readonly bytes: number;
  readonly valid: Verdict['valid'];
  readonly history: string;
}

/** Writes the HTML report. A history without stored results is checked first. Throws a `UserError` on invalid input. */
export async function writeReport(
  argument: string | undefined,
  { store, out }: ReportOptions,
): Promise<ReportDocument> {
  const located = await locate(argument, store);
  const file = out ?? defaultFile(located);
  checkOutput(file, 'html', [located.history]);
  const input = await readReport(located);
  // The navigation links are relative to the run directory, so a report that is written elsewhere omits them.
  const text = runPage(out === undefined ? input : { ...input, links: undefined });
  await writeAtomically(file, [text]);
  if (out === undefined && located.run !== undefined) await updateLinks(located.run.dir);
  const { valid } = input.verdict;
  return { file, bytes: Buffer.byteLength(text), valid, history: located.history };
}

/** Returns the path of the report for a run or history, writing it first if necessary. */
export async function pageFile(argument: string | undefined, store: string): Promise<string> {
  const file = defaultFile(await locate(argument, store));
  return existsSync(file) ? file : (await writeReport(argument, { store, out: undefined })).file;
}

function defaultFile({ history, run }: Located): string {
  return run === undefined ? besideHistory(history, 'report') : join(run.dir, 'report.html');
}

/** Derives a sibling path, such as `mine.report.html` from `mine.jsonl.gz`. */
export function besideHistory(history: string, suffix: string, extension = '.html'): string {
  const stem = basename(history)
    .replace(/\.gz$/, '')
    .replace(/\.(jsonl|json|edn|log|csv|tsv)$/, '');
  return join(dirname(history), `${stem}.${suffix}${extension}`);
}

/**
 * Writes a report next to an invalid history and returns its path, or undefined for any other verdict. Throws a
 * `UserError` if the file cannot be written.
 */
export async function writeCheckPage(report: FileReport): Promise<string | undefined> {
  const { located, again, document: verdict } = report;
  if (verdict.valid !== false) return undefined;
  const { history: path, run } = located;
  const { size } = await stat(path);
  const file = besideHistory(path, 'check');
  checkOutput(file, 'html');
  const text = runPage({
    ...(await readRunMetadata(located)),
    ...(await loadReportHistory(report, size)),
    links: run && { there: await listRunFiles(run.dir), here: 'history.check.html' },
    verdict,
    again,
    notes: verdict.notes,
  });
  await writeAtomically(file, [text]);
  if (run !== undefined) await updateLinks(run.dir);
  return file;
}

/** Returns the name of a run or history and, for a run, reads its samples, results and plan. */
async function readRunMetadata({
  history,
  run,
}: Located): Promise<Pick<ReportInput, 'name' | 'samples' | 'results' | 'plan'>> {
  const results = run && (await readResults(run.results));
  const plan = run && (await readPlan(run.plan));
  rememberSecrets(process.env);
  rememberPublicValues(plan, results?.again, history);
  if (run === undefined) return { name: basename(history), samples: [] };
  const samples = await readSamples(run.events).catch(() => []);
  return { name: basename(run.dir), samples, results, plan };
}

async function readReport(located: Located): Promise<ReportInput> {
  const { history: path, run } = located;
  const metadata = await readRunMetadata(located);
  const { results, plan, samples } = metadata;
  const { history, notes } = await readHistory(path);
  const verdict = results ?? (await checkFile(path));
  return {
    ...metadata,
    history,
    logs: run && plan && (await readLogExcerpt(run, { plan, history, samples }, verdict)),
    links: run && { there: await listRunFiles(run.dir), here: 'report.html' },
    verdict,
    again: results?.again ?? `hermes check ${shellQuote(path)}`,
    notes: [
      ...new Set([...notes, ...('notes' in verdict && results === undefined ? verdict.notes : [])]),
    ],
  };
}

async function checkFile(path: string) {
  const limits = { timeLimitS: 60, memoryMb: undefined };
  return (await checkArgument(path, { store: '', request: {}, limits })).document;
}
