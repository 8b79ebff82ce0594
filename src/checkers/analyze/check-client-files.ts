/** Checks several files, which may be separate histories or hold the clients of one run. */
import { join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { joinFiles, relateFiles } from '../../history/join-files.ts';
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
  if (shouldJoin === true) return yield await checkJoined(await expandDirectories(paths), options);
  const kinds = await Promise.all(paths.map(fileKind));
  const mayJoin = shouldJoin === undefined && kinds.every((kind) => kind === 'file');
  const relation = mayJoin ? await relateFiles(paths, options.map) : 'separate';
  const joined = relation === 'concurrent' ? await tryJoined(paths, options) : undefined;
  for await (const report of checkArguments(paths, options)) {
    if (relation === 'separate' || !isFileReport(report)) yield report;
    else if (joined !== undefined) yield compareWithJoined(report, joined);
    else
      yield relation === 'joinable' && report.document.valid === true
        ? report
        : withJoinNote(report);
  }
}

async function checkJoined(parts: readonly string[], options: CheckOptions): Promise<FileReport> {
  const location = { history: await joinFiles(parts, options.map), pipe: parts.join(' + '), parts };
  return checkLocated(location, undefined, { ...options, isJoined: true });
}

/** The user has not asked for this check, so its errors must not prevent the others. */
function tryJoined(
  paths: readonly string[],
  options: CheckOptions,
): Promise<FileReport | undefined> {
  return checkJoined(paths, { ...options, verdictOnly: true }).catch((error: unknown) => {
    if (error instanceof UserError) return undefined;
    throw error;
  });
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
