/** Shows set-up progress on stderr. */
import { DefaultRenderer, Listr, ListrLogger, ProcessOutput } from 'listr2';

/** Called when a step begins, and again whenever its detail changes. */
export type OnPhase = (phase: string, detail?: string) => void;

/** Without a terminal, this is the minimum interval between two updates of a step's detail. */
const DETAIL_MS = 2_000;

/** Runs `work` and displays each step that it reports. */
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

/** Prints a line for each step, and periodic updates of its detail. */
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
