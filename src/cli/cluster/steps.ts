/** Shows set-up progress on stderr. */
import { DefaultRenderer, Listr, ListrLogger, type ListrTask, ProcessOutput } from 'listr2';

/** Called when a step begins, and again whenever its detail changes. */
export type OnPhase = (phase: string, detail?: string) => void;

/** Without a terminal, this is the minimum interval between two updates of a step's detail. */
const DETAIL_INTERVAL_MS = 2_000;

/** A step that has begun. It is complete when `next` resolves, with the following step if there is one. */
interface Step {
  readonly phase: string;
  readonly next: PromiseWithResolvers<Step | undefined>;
  title: string;
  onTitle?: (title: string) => void;
}

/** Runs `work` and displays each step that it reports. On a terminal, the task list disappears at the end. */
export async function showSteps<T>(
  title: string,
  work: (onPhase: OnPhase) => Promise<T>,
): Promise<T> {
  const { stderr } = process;
  if (!stderr.isTTY || process.env['TERM'] === 'dumb') return work(createPlainReporter(title));
  let step: Step = { phase: '', title: '', next: Promise.withResolvers() };
  const steps = followSteps(step);
  const list = new Listr(
    { title, task: (_, task) => task.newListr(steps) },
    {
      renderer: DefaultRenderer,
      registerSignalListeners: false,
      rendererOptions: {
        clearOutput: true,
        logger: new ListrLogger({ processOutput: new ProcessOutput(stderr, stderr) }),
      },
    },
  );
  const rendered = list.run();
  try {
    return await work((phase, detail = '') => {
      if (phase !== step.phase) {
        const previous = step;
        step = { phase, title: phase, next: Promise.withResolvers() };
        previous.next.resolve(step);
      }
      step.title = detail === '' ? phase : `${phase}  ${detail}`;
      step.onTitle?.(step.title);
    });
  } finally {
    step.next.resolve(undefined);
    await rendered;
  }
}

/**
 * Returns a task that expands into the steps after `previous`. The steps are not known in advance and a running list
 * cannot grow, so each step is followed by an untitled task, whose subtasks listr2 draws at the same level.
 */
function followSteps(previous: Step): ListrTask {
  return {
    async task(_, parent) {
      const step = await previous.next.promise;
      if (step === undefined) return undefined;
      const current: ListrTask = {
        title: step.title,
        async task(_context, task) {
          step.onTitle = (title) => (task.title = title);
          await step.next.promise;
        },
      };
      return parent.newListr([current, followSteps(step)]);
    },
  };
}

/** Prints a line for each step, and periodic updates of its detail. */
function createPlainReporter(title: string): OnPhase {
  let last: string | undefined;
  let printedAtMs = 0;
  return (phase, detail = '') => {
    const nowMs = performance.now();
    if (phase === last && (detail === '' || nowMs - printedAtMs < DETAIL_INTERVAL_MS)) return;
    process.stderr.write(`${formatStep(title, phase, detail)}\n`);
    last = phase;
    printedAtMs = nowMs;
  };
}

function formatStep(title: string, phase: string, detail: string): string {
  return `${title}: ${phase}${detail === '' ? '' : `  ${detail}`}`;
}
