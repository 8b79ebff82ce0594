/** Checks several files, which may be separate histories or hold the clients of one run. */
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { overlapInTime } from '../../history/import/importer.ts';
import { mayBeOneRun, readParts } from '../../history/join-files.ts';
import { fileKind, listHistoryFiles } from '../../history/store.ts';
import {
  type CheckOptions,
  type FileFailure,
  type FileReport,
  checkArguments,
  checkLocated,
  isFileReport,
} from './check-argument.ts';
import { buildDocument } from './check-document.ts';
import { worst } from '../verdict.ts';
import { asAmbiguous, nameVerdict } from './reading.ts';

const JOIN_NOTE = 'if the files hold the clients of one run, use --join to check them together';

/** Without an answer in `shouldJoin`, files that look like one run are checked both ways, and a verdict must hold in both. */
export async function* checkFiles(
  paths: readonly string[],
  options: CheckOptions,
  shouldJoin: boolean | undefined,
): AsyncGenerator<FileReport | FileFailure, void> {
  const { map } = options;
  if (shouldJoin === true) return yield await checkJoined(await expandDirectories(paths), options);
  const kinds = await Promise.all(paths.map(fileKind));
  const mayJoin =
    shouldJoin === undefined &&
    kinds.every((kind) => kind === 'file') &&
    (await mayBeOneRun(paths, map).catch(ignoreUserError)) === true;
  if (!mayJoin) return yield* checkArguments(paths, options);
  const separate = await Array.fromAsync(checkArguments(paths, options));
  const joined = await findDifferingJoin(paths, separate, options).catch(ignoreUserError);
  for (const report of separate)
    if (!isFileReport(report)) yield report;
    else yield joined === undefined ? withJoinNote(report) : compareWithJoined(report, joined);
}

/** Returns the report on the files as one run, if that is plausible and its verdict is not that of the separate files. */
async function findDifferingJoin(
  paths: readonly string[],
  separate: readonly (FileReport | FileFailure)[],
  options: CheckOptions,
): Promise<FileReport | undefined> {
  const joined = await checkJoined(paths, { ...options, verdictOnly: true });
  const { valid } = joined.document;
  if (valid === worst(separate.filter(isFileReport).map(({ document }) => document)))
    return undefined;
  // Consecutive runs start from an empty system each, so an anomaly across them means nothing.
  const isPlausible = valid === true || overlapInTime(await readParts(paths, { map: options.map }));
  return isPlausible ? joined : undefined;
}

function checkJoined(parts: readonly string[], options: CheckOptions): Promise<FileReport> {
  const location = { history: parts[0] as string, pipe: parts.join(' + '), parts };
  return checkLocated(location, undefined, options);
}

/** The user has not asked to join the files, so an error in that must not prevent their checks. */
function ignoreUserError(error: unknown): undefined {
  if (!(error instanceof UserError)) throw error;
}

function compareWithJoined(report: FileReport, joined: FileReport): FileReport {
  const { document, checked } = report;
  if (document.valid === 'unknown' || document.valid === joined.document.valid)
    return withJoinNote(report);
  const ambiguous = asAmbiguous(
    checked,
    `The files may hold the clients of one run. That run is ${nameVerdict(joined.checked.verdict)} with --join; this file alone is ${nameVerdict(checked.verdict)} with --no-join.`,
  );
  const revised = buildDocument(document.file, ambiguous, [], document.files);
  return { ...report, checked: ambiguous, document: revised };
}

function withJoinNote(report: FileReport): FileReport {
  const { document } = report;
  return { ...report, document: { ...document, notes: [...document.notes, JOIN_NOTE] } };
}

async function expandDirectories(paths: readonly string[]): Promise<string[]> {
  const files: string[] = [];
  for (const path of paths)
    if ((await fileKind(path)) === 'directory')
      files.push(...(await listHistoryFiles(path)).map((name) => join(path, name)));
    else files.push(path);
  if (files.length === 0 || files.includes('-'))
    throw new UserError('--join needs files, or a directory that contains them.');
  return files;
}
