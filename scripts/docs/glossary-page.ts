/** Generates `glossary.md` from the entries of `hermes help TERM`. A term that another page defines is only indexed. */
import { LABELS } from '../../src/base/labels.ts';
import { type Word, WORDS } from '../../src/base/words.ts';

/** The terms that other pages define, by the link to the page. */
export const DEFINED_ELSEWHERE: Readonly<Record<string, string>> = {
  '[Benchmarks](../store/bench.md)': 'closed loop, latency, open loop, percentile',
  '[Checkers](checkers.md)':
    'bank, bounds, chain, checker, divergent, duplicate, elle, evidence, frontier, G-monotonic, greedy, invalid, kafka, linearizable-updates, long-fork, model, monotonic, no-serial-order, not-serializable, phantom-row, property, read-committed-biswas, register, self-check, session, set-full, stale read, stats, valid, watch, watch-log, weak, wgl, zones',
  '[Concepts](../guides/concepts.md)': 'anomaly, guarantee, linearizable, plan, schedule',
  '[Compose](../guides/compose.md)': 'Compose',
  '[Exact replay](../guides/exact.md)': 'guest',
  '[Faults](faults.md)':
    'bridge, catch-up, clock, corrupt, delete, disconnect, disk, disk operation, effective, episode, handover, heal, kill, link, link proxy, loss, member, messages, nemesis, partition, pause, power, preset, restart, rollout, shape, throttle',
  '[The Hermes protocol](../store/protocol.md)':
    'ACK, coordinator, epoch, incarnation, INV, invariant, lease, purge, RMW, serving, timestamp, VAL, view',
  '[History formats](histories.md)':
    'add, append, cas, fail, getset, history, indeterminate, ok, process',
  '[Hunting for bugs](../guides/hunt.md)': 'round, signature, suspect, wasted',
  '[Recipes](../guides/recipes.md)': 'inconclusive, recipe',
  '[How hermes searches](../internals/search.md)': 'trial',
  '[Injectable bugs](../store/bugs.md)': 'bug',
  '[Kubernetes](../guides/kubernetes.md)': 'Kubernetes',
  '[Protocols](../store/protocols.md)': 'protocol',
  '[Running replicas manually](../store/replica.md)': 'NOTMEMBER, RESP',
  '[Runs](runs.md)':
    'barrier write, crash, final partitions, log-pattern, netns, outage, output, panic, requirement, runtime, updates, upgrade',
  '[Using hermes in your project](../guides/project.md)': 'shard',
  '[The simulator](../store/simulator.md)': 'stuck',
  '[SQL transactions](../guides/sql.md)': 'invariant-violation',
  '[Serial runs](serial-runs.md)': 'masked, serial run',
  '[Steps](steps.md)': 'experiment, race, relay, step, triggered fault',
  '[Suites](../guides/suites.md)': 'suite',
  '[Targets](targets.md)': 'lost-object, maintenance operation, server setting, target',
  '[Test files](tests.md)':
    'action, always, assertion, custom, eventually, http, no-recovery, observation, preflight, settle, sometimes, test file',
  '[Tutorial](../guides/tutorial.md)': 'seed',
  '[Unknown verdicts](../guides/unknown.md)':
    'aborted-socket, ambiguous, budget, fault-not-applied, initial-check, livelock, lost, no-response, not-atomic, not-confirmed, not-proved, not-recovered, not-settled, nothing-to-check, skipped-check, supervisor, unfinished, unknown, unsupported-call',
  '[Workloads](workloads.md)': 'damaged-value, mutex, workload, write-once key',
};

/** The lines with these labels are easy to misread. The others explain themselves, or another page does. */
const EXPLAINED_LABELS: readonly (keyof typeof LABELS)[] = [
  'also refuted',
  'detected',
  'effects',
  'errors',
  'faults near',
  'not refuted',
  'weakest',
];

const INTRODUCTION = `# Glossary

<!-- npm run docs generates this page from src/base/words.ts and src/base/labels.ts. -->

\`hermes help TERM\` explains every term on this page with an example, including [those that other pages define](#other-terms).`;

const LABELS_INTRODUCTION = `## Labels

\`hermes help LABEL\` explains the label of any line of a summary. These lines are easy to misread:`;

export function glossaryPage(): string {
  const indexed = new Set(Object.values(DEFINED_ELSEWHERE).flatMap((terms) => terms.split(', ')));
  const entries = WORDS.filter(({ word }) => !indexed.has(word)).map(renderEntry);
  const index = Object.entries(DEFINED_ELSEWHERE).map(([link, terms]) => `- ${link}: ${terms}`);
  const sections = [
    ...entries,
    '## Other terms',
    index.join('\n'),
    LABELS_INTRODUCTION,
    renderLabels(),
  ];
  return `${[INTRODUCTION, ...sections].join('\n\n')}\n`;
}

function renderLabels(): string {
  const rows = EXPLAINED_LABELS.map((label) => `| \`${label}\` | ${LABELS[label]} |`);
  return ['| Label | The line shows |', '| --- | --- |', ...rows].join('\n');
}

function renderEntry({ word, also, means }: Word): string {
  return `## ${word}${also === undefined ? '' : ` (${also.join(', ')})`}\n\n${means}`;
}
