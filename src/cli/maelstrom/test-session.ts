/**
 * Runs Maelstrom tests in a terminal with a progress line. The first Ctrl-C stops the workload and checks the history
 * so far; a second one aborts the test.
 */
import { type LiveLine, QUIET_MS, liveLine, runTest } from '../../maelstrom/command.ts';
import type { TestResult } from '../../maelstrom/run-test.ts';
import type { TestOptions } from '../../maelstrom/test-options.ts';
import { writeReports } from './write-reports.ts';
import { listenToSignals } from '../fuzz/signals.ts';
import type { Parsed } from '../oclif.ts';
import type { TEST_FLAGS } from './test-flags.ts';

export interface TestSession {
  run(test: TestOptions): Promise<TestResult>;
  /** Whether the user has pressed Ctrl-C. */
  readonly interrupted: boolean;
}

export async function testSession<T>(
  flags: Parsed<typeof TEST_FLAGS, keyof typeof TEST_FLAGS>,
  work: (session: TestSession) => Promise<T>,
): Promise<T> {
  const line: LiveLine = liveLine(process.stderr);
  using signals = listenToSignals(() =>
    line.note('Stopping and checking the history so far. Press Ctrl-C again to abort.'),
  );
  const { interrupt: signal, abort } = signals;
  const log = {
    json: flags['logging-json'],
    stderr: flags['log-stderr'],
    sends: flags['log-net-send'],
    receives: flags['log-net-recv'],
  };
  const quietMs = flags['quick-recovery'] ? QUIET_MS : undefined;
  try {
    return await work({
      get interrupted() {
        return signal.aborted;
      },
      async run(test) {
        const result = await runTest(
          { test, log, store: flags.store, quietMs },
          { signal, abort, note: (text) => line.note(text), progress: (at) => line.show(at) },
        );
        line.close();
        // A failure to draw the charts does not affect the verdict.
        await writeReports(result.dir, test, result).catch((error: Error) =>
          line.note(`Cannot write the test's charts: ${error.message}`),
        );
        return result;
      },
    });
  } finally {
    line.close();
  }
}
