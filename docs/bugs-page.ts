/** Generates `docs/reference/bugs.md` from the list of injectable bugs and the results of `npm run bugs`. */
import type { ListedBug } from '../src/kv/bugs/bug-list.ts';
import type { BugExamples } from '../src/kv/bugs/bug-examples.ts';
import type { DetectionResults } from '../src/kv/bugs/detect-bug.ts';
import type { Detections } from '../src/kv/bugs/detect-bug.ts';
import { table } from './checks-page.ts';

const INTRODUCTION = `# Injectable bugs

Each bug disables one rule of a protocol in the built-in store. Every command that runs replicas accepts \`--bug\` with a bug's
number or name, and \`hermes fuzz --bug\` also selects the workload and faults that the bug needs, unless you override them.

The prefix of the number identifies the protocol: M for Hermes, A for ABD, C for CRAQ, R for Raft, P for Multi-Paxos,
E for EPaxos, W for WPaxos, Y for Gryff and Z for ZAB.
The column *Detected by* lists the methods that found the bug in the last run of \`npm run bugs\`:

- *explorer*: \`hermes explore\`, with the configuration in parentheses
- *simulator*: \`hermes fuzz --runtime sim\`, which also checks the protocol's invariants
- *history*: the same simulation, using only the clients' history
- *real cluster*: \`hermes fuzz --runtime process\`

A method that is not listed was either not tried or did not find the bug within its time limit. [bugs.json](../bugs.json) records
the number of states, seeds or runs that each attempt took, and the hardware. \`hermes bugs\` prints the smallest known example of
each bug, and explains why a method cannot find it. \`hermes replay NAME --rules published\` draws a trace that the column
*Example* names.
`;

/** Returns the page of injectable bugs as Markdown. The links in `examples` must be relative to `docs/`. */
export function renderBugTable(
  bugs: readonly ListedBug[],
  results: DetectionResults,
  examples: BugExamples,
): string {
  const rows = bugs.map((bug) => [
    bug.zoo,
    `\`${bug.name}\``,
    bug.breaks,
    bug.anomaly,
    describeMethods(bug, results.bugs[bug.zoo] ?? {}),
    (examples[bug.zoo] ?? []).join(', ').replaceAll('](../', '](../../'),
  ]);
  const head = ['Bug', 'Name', 'Mistake', 'Effect', 'Detected by', 'Example'];
  return [INTRODUCTION, ...table(head, rows), ''].join('\n');
}

function describeMethods(bug: ListedBug, { explore, sim, clients, real }: Detections): string {
  const attempts = [
    [`explorer (\`${bug.explore}\`)`, explore],
    ['simulator', sim],
    ['history', clients],
    ['real cluster', real],
  ] as const;
  const methods = attempts.flatMap(([name, result]) =>
    result === undefined || 'tried' in result ? [] : [name],
  );
  return methods.length === attempts.length ? `all (\`${bug.explore}\`)` : methods.join(', ');
}
