/** Finds the step-by-step examples of an injectable bug: its named trace and its shrunk schedule. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../../runner/setup/build-info.ts';
import type { ListedBug } from './bug-list.ts';
import { isTraceName } from '../replay/named-trace.ts';

/** The directory of shrunk schedules from simulated runs, with file names such as `M1-name.txt`. */
const SHRUNK_DIRECTORY = 'src/kv/sim/found';

/** Returns the name of the trace and the link that demonstrate each bug, as Markdown for a page in `docs/`. */
export async function findBugExamples(bugs: readonly ListedBug[]): Promise<BugExamples> {
  const files = await readdir(join(await packageRoot(), SHRUNK_DIRECTORY));
  const examples = bugs.map(async ({ id, name }) => {
    const file = `${id}-${name}.txt`;
    // Also try the bug's number without its suffix, because bugs M3a and M3b share the trace M3.
    const trace = [id, id.replace(/[ab]$/, '')];
    const namedTraces = (
      await Promise.all(trace.map(async (t) => ((await isTraceName(t)) ? [t] : [])))
    ).flat();
    const references = [
      ...namedTraces.slice(0, 1).map((t) => `\`${t}\``),
      ...(files.includes(file) ? [`[shrunk](../${SHRUNK_DIRECTORY}/${file})`] : []),
    ];
    return [id, references] as const;
  });
  return Object.fromEntries(await Promise.all(examples));
}

/** Markdown references to step-by-step examples, keyed by bug number. */
export type BugExamples = Readonly<Record<string, readonly string[]>>;
