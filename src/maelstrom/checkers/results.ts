/** Builds `results.edn` from the checks common to all tests and the workload's own results. */
import { worst } from '../../checkers/verdict.ts';
import type { TestEvent } from '../history.ts';
import type { Count, Traffic } from '../network/journal.ts';
import { formatValue } from '../../cluster/wire/node-protocol/message.ts';
import { keyword } from '../../history/formats/write-edn.ts';
import type { WorkloadResult, Problem } from './workload-result.ts';

export type Valid = boolean | 'unknown';

/** A section of `results.edn`, such as `stats` or `net`, with its verdict. */
type Section = Readonly<Record<string, unknown>> & { readonly 'valid?': Valid };

export interface Results extends Pick<WorkloadResult, 'evidence' | 'documents'> {
  readonly valid: Valid;
  /** The results in Maelstrom's format. */
  readonly document: Readonly<Record<string, unknown>>;
  readonly problems: readonly Problem[];
  readonly remarks: readonly string[];
}

export interface ResultsInput {
  readonly history: readonly TestEvent[];
  readonly traffic: Traffic;
  readonly workloadResult: WorkloadResult;
  readonly availability: number | undefined;
  /** The protocol violations of nodes that wrote invalid messages. */
  readonly broken: readonly string[];
}

export function buildResults({
  history,
  traffic,
  workloadResult,
  availability,
  broken,
}: ResultsInput): Results {
  const clients = history.filter(({ process }) => process !== 'nemesis');
  const parts: Record<string, Section> = {
    perf: { 'latency-graph': { 'valid?': true }, 'rate-graph': { 'valid?': true }, 'valid?': true },
    timeline: { 'valid?': true },
    exceptions: summarizeExceptions(clients),
    stats: checkStats(clients),
    availability: checkAvailability(clients, availability),
    net: summarizeNetwork(clients, traffic),
    workload: workloadResult.results,
  };
  const verdicts = Object.values(parts).map((part) => ({ valid: part['valid?'] }));
  const valid = broken.length === 0 && worst(verdicts);
  const { evidence, documents } = workloadResult;
  return {
    valid,
    ...(evidence && { evidence }),
    ...(documents && { documents }),
    document: { ...parts, 'valid?': valid },
    problems: [
      ...broken.map((why) => ({ kind: 'protocol', why, operations: [] })),
      ...workloadResult.problems,
      ...findNeverSucceeded(clients),
      ...availabilityProblems(parts['availability'] as Section, availability),
    ],
    remarks: workloadResult.remarks ?? [],
  };
}

/** Reports the number of malformed responses, with the first as an example. */
function summarizeExceptions(clients: readonly TestEvent[]): Section {
  const malformed = clients.filter(({ exception }) => exception !== undefined);
  if (malformed.length === 0) return { 'valid?': true };
  const [first] = malformed as [TestEvent];
  const { index, process, f, exception } = first;
  const example = { index, process, f: keyword(f), exception };
  const kind = { count: malformed.length, class: 'malformed-rpc-response', example };
  return { 'valid?': true, exceptions: [kind] };
}

function countOutcomes(events: readonly TestEvent[]): Section {
  const of = (type: TestEvent['type']): number => events.filter((e) => e.type === type).length;
  const ok = of('ok');
  const fail = of('fail');
  const info = of('info');
  return {
    'valid?': ok > 0,
    count: ok + fail + info,
    'ok-count': ok,
    'fail-count': fail,
    'info-count': info,
  };
}

/**
 * Kafka's `crash` operation never succeeds, so it is exempt from the rule that each type of operation must succeed
 * once.
 */
const NEVER_OK = 'crash';

/** Counts operations by type and requires each type to succeed at least once. */
function checkStats(clients: readonly TestEvent[]): Section {
  const kinds = Map.groupBy(clients, ({ f }) => f);
  const names = [...kinds].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const byF = names.map(([f, events]) => [f, countOutcomes(events)] as const);
  const valid = byF.every(([f, part]) => f === NEVER_OK || part['valid?'] === true);
  return { ...countOutcomes(clients), 'valid?': valid, 'by-f': Object.fromEntries(byF) };
}

function findNeverSucceeded(clients: readonly TestEvent[]): Problem[] {
  const kinds = Map.groupBy(clients, ({ f }) => f);
  return [...kinds].flatMap(([f, events]) => {
    if (f === NEVER_OK || events.some(({ type }) => type === 'ok')) return [];
    const firstCompletion = events.find(({ type }) => type !== 'invoke');
    const why =
      firstCompletion?.exception ??
      (firstCompletion?.error === undefined ? 'no response' : formatValue(firstCompletion.error));
    const of = firstCompletion?.of === undefined ? [] : [firstCompletion.of];
    return [
      {
        kind: 'never-ok',
        why: `No "${f}" operation succeeded. The first error was: ${why}`,
        operations: of,
      },
    ];
  });
}

function checkAvailability(clients: readonly TestEvent[], minimum: number | undefined): Section {
  const invoked = clients.filter(({ type }) => type === 'invoke').length;
  const ok = clients.filter(({ type }) => type === 'ok').length;
  const fraction = invoked === 0 ? 1 : ok / invoked;
  return {
    'valid?': minimum === undefined || fraction >= minimum,
    'ok-fraction': rounded(fraction),
  };
}

function availabilityProblems(part: Section, minimum: number | undefined): Problem[] {
  if (part['valid?'] === true) return [];
  const required = minimum === 1 ? 'all' : `at least ${minimum}`;
  return [
    {
      kind: 'availability',
      why: `The fraction of requests that succeeded is ${String(part['ok-fraction'])}, but --availability requires ${required}.`,
      operations: [],
    },
  ];
}

function summarizeNetwork(clients: readonly TestEvent[], counts: Traffic): Section {
  const operations = clients.filter(({ type }) => type === 'invoke').length;
  const summarize = ({ sent, received }: Count, perOp: boolean): object => ({
    'send-count': sent,
    'recv-count': received,
    'msg-count': sent,
    ...(perOp && operations > 0 && { 'msgs-per-op': rounded(sent / operations) }),
  });
  const { clients: c, servers: s } = counts;
  const all = { sent: c.sent + s.sent, received: c.received + s.received };
  return {
    all: summarize(all, true),
    clients: summarize(c, false),
    servers: summarize(s, true),
    'valid?': true,
  };
}

function rounded(x: number): number {
  return Number(x.toPrecision(8));
}
