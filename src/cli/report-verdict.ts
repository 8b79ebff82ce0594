/** Derives a command's exit code and its JUnit file from one verdict, so that they cannot disagree. */
import { rmSync } from 'node:fs';
import { BestEffort } from '../runner/run/best-effort.ts';
import { checkOutput } from '../history/check-output.ts';
import { findRegularFile, writeAtomically } from '../history/write-atomically.ts';
import { junitXml, skipErrors, type TestSuite } from '../report/junit.ts';
import { toExitStatus } from './exit-status.ts';
import type { HermesCommand } from './hermes-command.ts';

/** The flags and arguments of a command. Those that are not listed here may name its inputs. */
interface VerdictFlags {
  readonly junit?: string | undefined;
  readonly 'unknown-ok'?: boolean | undefined;
}

/** Runs `work`, and reports the verdict of its suite. An error or a signal is recorded as a JUnit error, and rethrown. */
export async function reportVerdict<T extends { readonly suite: TestSuite }>(
  command: Pick<HermesCommand, 'id' | 'exitWith' | 'note'>,
  { junit, 'unknown-ok': unknownOk, ...inputs }: VerdictFlags,
  work: () => Promise<T>,
): Promise<T> {
  checkOutput(junit, 'junit', Object.values(inputs).flat());
  // If this process is killed, CI must not read the file of an earlier command.
  const previous = junit && findRegularFile(junit);
  if (previous) rmSync(previous, { force: true });
  const write = async (suite: TestSuite): Promise<void> => {
    if (junit === undefined) return;
    const attempts = new BestEffort();
    await attempts.try(`writing ${junit}`, () => writeAtomically(junit, [junitXml(suite)]));
    for (const failed of attempts.failed) command.note(`warning: ${failed}`);
  };
  const result = await work().catch(async (error: unknown) => {
    const why = toExitStatus(error).message ?? (error as Error).message;
    await write({ name: `hermes ${command.id}`, valid: 'unknown', why, cases: [] });
    throw error;
  });
  const isAccepted = unknownOk === true && result.suite.valid === 'unknown';
  const suite = isAccepted ? skipErrors(result.suite) : result.suite;
  command.exitWith(suite.valid);
  await write(suite);
  return result;
}
