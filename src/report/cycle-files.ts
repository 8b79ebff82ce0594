/** Writes a diagram of each transactional anomaly to a directory beside the history. */
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileError } from '../base/file-error.ts';
import { UserError } from '../base/user-error.ts';
import type { FileReport } from '../checkers/analyze/check-argument.ts';
import { cycleFile } from './charts/cycle-figure.ts';
import { besideHistory } from './html/read-report.ts';
import { checkOutput } from '../history/check-output.ts';
import { writeAtomically } from '../history/write-atomically.ts';

/** Matches the file names of generated cycle diagrams, such as `1-G0.svg`. */
const DIAGRAM_FILE = /^\d+-[\w-]+\.svg$/;

/**
 * Writes `NAME.cycles/1-G0.svg` and so on, replacing those of an earlier check. Returns the directory, or undefined if
 * there is nothing to draw. Throws a `UserError` if it is not writable.
 */
export async function writeCycles({ located, checked }: FileReport): Promise<string | undefined> {
  const { verdict } = checked;
  if (verdict.valid !== false) return undefined;
  const diagrams = verdict.anomalies.flatMap((anomaly) => {
    const text = cycleFile(anomaly);
    return text === undefined ? [] : [{ type: anomaly.type, text }];
  });
  if (diagrams.length === 0) return undefined;
  const directory = besideHistory(located.history, 'cycles', '');
  try {
    await mkdir(directory, { recursive: true });
    const earlier = (await readdir(directory)).filter((name) => DIAGRAM_FILE.test(name));
    for (const name of earlier) checkOutput(join(directory, name), 'svg');
    for (const name of earlier) await rm(join(directory, name));
  } catch (error) {
    throw error instanceof UserError ? error : fileError(directory, 'written', error);
  }
  for (const [i, { type, text }] of diagrams.entries())
    await writeAtomically(join(directory, `${i + 1}-${type}.svg`), [text]);
  return directory;
}
