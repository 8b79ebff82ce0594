/** Generates `docs/store/bugs.md` from the list of injectable bugs and the results of `npm run bugs`. */
import type { ListedBug } from '../../src/kv/bugs/bug-list.ts';
import type { BugExamples } from '../../src/kv/bugs/bug-examples.ts';
import type { DetectionResults } from '../../src/kv/bugs/detect-bug.ts';
import type { Detections } from '../../src/kv/bugs/detect-bug.ts';
import { table } from './checks-page.ts';

const INTRODUCTION = `# Injectable bugs

Each bug disables one rule of a protocol in the built-in store. Every command that runs replicas accepts \`--bug\` with a bug's
number or name, and \`hermes fuzz --bug\` also selects the workload and faults that the bug needs, unless you override them.

\`hermes bugs\` lists them, with the mistake behind each, its anomaly and its smallest known example. Many bugs of Hermes also have
[a shrunk run](../../src/kv/sim/found).`;

const METHODS = [
  ['explore', '`hermes explore`'],
  ['sim', "`hermes fuzz --runtime sim`, which also checks the protocol's invariants"],
  ['clients', "the same simulation, using only the clients' history"],
  ['real', '`hermes fuzz --runtime process`'],
] as const;

const DETECTION = `## Detection

\`npm run bugs\` tries each method within a time limit, and [bugs.json](../bugs.json) records every attempt with its effort and the
hardware. \`hermes bugs\` explains why a method cannot find a bug.`;

/** Returns the page of injectable bugs as Markdown. */
export function renderBugTable(
  bugs: readonly ListedBug[],
  results: DetectionResults,
  examples: BugExamples,
): string {
  const counts = METHODS.map(([method, text]) => [text, countDetected(bugs, results, method)]);
  const blocks = [
    INTRODUCTION,
    describeTraces(bugs, examples),
    DETECTION,
    table(['Method', `Bugs found, of ${bugs.length}`], counts).join('\n'),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function describeTraces(bugs: readonly ListedBug[], examples: BugExamples): string {
  const lacking = bugs
    .map(({ id }) => id)
    .filter((id) => examples[id]?.[0]?.startsWith('`') !== true);
  return `\`hermes replay NUMBER --rules published\` draws a trace of any bug except ${lacking.join(', ')}.`;
}

function countDetected(
  bugs: readonly ListedBug[],
  results: DetectionResults,
  method: keyof Detections,
): string {
  const attempts = bugs.map(({ id }) => results.bugs[id]?.[method]);
  return String(
    attempts.filter((attempt) => attempt !== undefined && !('tried' in attempt)).length,
  );
}
