/**
 * Runs tests of nodes in a terminal, with a line of progress. The first Ctrl-C ends the load, and what was recorded is
 * judged; a second one ends the test at once.
 */
import { type LiveLine, QUIET_MS, liveLine, runTest } from '../../maelstrom/command.ts';
import type { TestResult } from '../../maelstrom/run-test.ts';
import type { TestOptions } from '../../maelstrom/test-options.ts';
import { writePictures } from '../../report/maelstrom/test-files.ts';
import { listenToSignals } from '../fuzz/signals.ts';
import type { Parsed } from '../oclif.ts';
import type { TEST_FLAGS } from './test-flags.ts';

export interface TestSession {
  run(test: TestOptions): Promise<TestResult>;
  /** True: the user pressed Ctrl-C. */
  readonly interrupted: boolean;
}

export async function testSession<T>(
  flags: Parsed<typeof TEST_FLAGS, keyof typeof TEST_FLAGS>,
  work: (session: TestSession) => Promise<T>,
): Promise<T> {
  const line: LiveLine = liveLine(process.stderr);
  using signals = listenToSignals(() =>
    line.note('Finishing: what was recorded is judged. Once more ends it at once.'),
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
        // Without drawings the verdict still stands.
        await writePictures(result.folder, test, result).catch((error: Error) =>
          line.note(`No pictures of the test: ${error.message}`),
        );
        return result;
      },
    });
  } finally {
    line.close();
  }
}
