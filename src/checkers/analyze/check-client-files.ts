/** Checks several files, which may be separate histories or hold the clients of one run. */
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import {
  type ClientFile,
  inspectFiles,
  joinFiles,
  overlapInTime,
} from '../../history/join-files.ts';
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
import { asAmbiguous, nameVerdict } from './reading.ts';

const JOIN_NOTE = 'if the files hold the clients of one run, use --join to check them together';

/** Without an answer in `shouldJoin`, files that look like one run are checked both ways, and a verdict must hold in both. */
export async function* checkFiles(
  paths: readonly string[],
  options: CheckOptions,
  shouldJoin: boolean | undefined,
): AsyncGenerator<FileReport | FileFailure, void> {
  const { map } = options;
  if (shouldJoin === true)
    return yield await checkJoined(
      await inspectFiles(await expandDirectories(paths), map),
      options,
    );
  const kinds = await Promise.all(paths.map(fileKind));
  const mayJoin = shouldJoin === undefined && kinds.every((kind) => kind === 'file');
  const files = mayJoin ? await inspectFiles(paths, map).catch(ignoreUserError) : undefined;
  if (files === undefined) return yield* checkArguments(paths, options);
  const joined = files.some(({ clients }) => clients.size > 0)
    ? await checkJoined(files, { ...options, verdictOnly: true }).catch(ignoreUserError)
    : undefined;
  // Consecutive runs start from an empty system each, so an anomaly across them means nothing.
  const isPlausible =
    joined !== undefined &&
    (joined.document.valid !== false || (await overlapInTime(joined.located.history, files, map)));
  for await (const report of checkArguments(paths, options))
    if (!isFileReport(report)) yield report;
    else yield isPlausible ? compareWithJoined(report, joined) : withJoinNote(report);
}

async function checkJoined(
  files: readonly ClientFile[],
  options: CheckOptions,
): Promise<FileReport> {
  const parts = files.map(({ path }) => path);
  const location = { history: await joinFiles(files), pipe: parts.join(' + '), parts };
  return checkLocated(location, undefined, { ...options, isJoined: true });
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
    `The files have the same format and different clients, so they may be one run. That run is ${nameVerdict(joined.checked.verdict)} with --join; this file alone is ${nameVerdict(checked.verdict)} with --no-join.`,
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
