/**
 * Shows on stderr how something is set up. On a terminal this is one line with a spinner that names the present step
 * and disappears at the end; otherwise a plain line for each step.
 */
import { DefaultRenderer, Listr, ListrLogger, ProcessOutput } from 'listr2';

/** Called when a step begins, and again when its detail has changed. */
export type OnPhase = (phase: string, detail?: string) => void;

/** Without a terminal, the detail of a step is printed at most once in this time. */
const DETAIL_MS = 2_000;

/** Runs `work`, which says when each of its steps begins. */
export async function showSteps<T>(
  title: string,
  work: (onPhase: OnPhase) => Promise<T>,
): Promise<T> {
  if (!process.stderr.isTTY || process.env['TERM'] === 'dumb') return work(plainSteps(title));
  const { stderr } = process;
  const list = new Listr<{ result?: T }, typeof DefaultRenderer>(
    {
      title,
      task: async (context, task) => {
        context.result = await work((phase, detail = '') => {
          task.title = lineOf(title, phase, detail);
        });
      },
    },
    {
      renderer: DefaultRenderer,
      registerSignalListeners: false,
      rendererOptions: {
        clearOutput: true,
        logger: new ListrLogger({ processOutput: new ProcessOutput(stderr, stderr) }),
      },
    },
  );
  return (await list.run({})).result as T;
}

/** Prints a line for each step, and now and then one for its detail. */
function plainSteps(title: string): OnPhase {
  let last: string | undefined;
  let toldMs = 0;
  return (phase, detail = '') => {
    const nowMs = performance.now();
    if (phase === last && (detail === '' || nowMs - toldMs < DETAIL_MS)) return;
    process.stderr.write(`${lineOf(title, phase, detail)}\n`);
    last = phase;
    toldMs = nowMs;
  };
}

function lineOf(title: string, phase: string, detail: string): string {
  return `${title}: ${phase}${detail === '' ? '' : `  ${detail}`}`;
}
