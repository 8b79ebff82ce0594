/** Formats the output of `hermes cluster status`. */
import { count } from '../../base/format.ts';
import { loadProtocol } from '../../kv/protocols/protocols.ts';
import type { NodeStatus } from '../../base/operation.ts';
import { formatFault } from '../../nemesis/fault-text.ts';
import { formatFacts } from '../../kv/protocols/status.ts';
import type { ClusterReport, NodeReport } from './cluster-status.ts';
import { explainLostState } from './protocol-text.ts';
import { formatTransfer, type View } from './view-text.ts';

/**
 * Formats one cluster as a headline, a row per node and a list of active faults.
 * @param width The terminal width. Low-priority columns are dropped until the table fits.
 */
export function formatStatus(
  report: ClusterReport,
  before?: ClusterReport,
  width = Infinity,
): string {
  const { name, protocol, mode, runtime, upMs } = report;
  const system = mode === undefined ? protocol : `${protocol}, ${mode}`;
  const headline = `cluster ${name} · ${system} · ${runtime} · up ${duration(upMs)}`;
  const rows = report.nodes.map((node) => row(node, messageRate(node, report, before)));
  const lines = [
    headline,
    ...formatMembership(report),
    ...formatTable(rows, selectColumns(rows, report), width),
    ...formatNotes(report),
  ];
  const names = report.nodes.map((node) => node.name);
  if (report.faults.length > 0) {
    lines.push(
      '  faults',
      ...report.faults.map((fault) => `    #${fault.id} ${formatFault(fault, names)}`),
      `    to heal them: hermes cluster heal${nameFlag(name)}`,
    );
  }
  return lines.join('\n');
}

/** Formats the current view, the leader and the voters. */
function formatMembership({ view, leader, founders, nodes, protocol }: ClusterReport): string[] {
  if (view === undefined) return [];
  const removed = founders.filter((founder) => !nodes.some(({ name }) => name === founder));
  // Unless views remove members, the members are the voters, so they are not listed twice.
  const hasViews = loadProtocol(protocol)?.survives.rejoinsEmpty === true;
  const voters = `voters ${founders.join(' ')}${removed.length === 0 ? '' : ` (removed: ${removed.join(' ')})`}`;
  const words = [
    ...describeMembers(view),
    `leader ${leader ?? 'none'}`,
    ...(hasViews ? [voters] : []),
  ];
  return [`  ${words.join(' · ')}`];
}

function describeMembers({ epoch, members, copying }: View): string[] {
  const list = (nodes: readonly string[]): string =>
    nodes.toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true })).join(' ');
  const fullMembers = members.filter((node) => !copying.includes(node));
  const joining = copying.length === 0 ? [] : [`joining ${list(copying)}`];
  return [`members ${list(fullMembers)}`, ...joining, `epoch ${epoch}`];
}

/** Returns notes on node states that do not fit in a column. */
function formatNotes({ nodes, name, protocol }: ClusterReport): string[] {
  const flag = nameFlag(name);
  const copying = nodes.flatMap(({ name: node, status }) => {
    const text = status === undefined ? '' : formatTransfer(status);
    return text === '' ? [] : [`  ${node} is copying the data  ${text}`];
  });
  const nonVoting = nodes.flatMap(({ name: node, status }) =>
    status?.vote === 'lost' ? [`  ${node} lost its log and cannot vote until it has rejoined`] : [],
  );
  const lost = nodes
    .filter(({ state }) => state === 'lost')
    .map((node) => explainLostState(loadProtocol(protocol), node.name, flag))
    .map(({ problem, remedy }) => `  ${problem}; ${remedy}`);
  return [...copying, ...nonVoting, ...new Set(lost)];
}

/** Returns the `--name` flag to append to a suggested command, or nothing for the default cluster. */
export function nameFlag(name: string): string {
  return name === 'default' ? '' : ` --name ${name}`;
}

/** On a narrow terminal, the columns with the lowest priority are dropped first. */
const COLUMNS = [
  { key: 'node', title: 'node', priority: 9 },
  { key: 'state', title: 'state', priority: 8 },
  { key: 'host', title: 'host', priority: 7 },
  { key: 'address', title: 'address', priority: 7 },
  { key: 'epoch', title: 'epoch', priority: 6 },
  { key: 'facts', title: 'protocol', priority: 6 },
  { key: 'lease', title: 'lease left', priority: 2 },
  { key: 'keys', title: 'keys', priority: 5 },
  { key: 'inFlight', title: 'in flight', priority: 4 },
  { key: 'rate', title: 'msgs/s', priority: 3 },
  { key: 'memory', title: 'memory', priority: 1 },
] as const;

type Column = (typeof COLUMNS)[number];
type Row = Partial<Record<Column['key'], string>>;

/** Selects the columns that have a value. The epoch is shown only if a node's differs from that of the view. */
function selectColumns(rows: readonly Row[], { view }: ClusterReport): Column[] {
  return COLUMNS.filter(({ key }) =>
    rows.some((each) => {
      const word = each[key];
      return word !== undefined && (key !== 'epoch' || word !== String(view?.epoch));
    }),
  );
}

function row(node: NodeReport, rate: number | undefined): Row {
  const { status } = node;
  const { name, state, address, host } = node;
  const basics = { node: name, state, address, ...(host !== undefined && { host }) };
  if (status === undefined) return basics;
  const { all, present = all } = status.keys;
  const memory = (status as NodeStatus & { memoryBytes?: number }).memoryBytes;
  return {
    ...basics,
    ...(status.epoch > 0 && { epoch: String(status.epoch) }),
    ...(status.facts !== undefined && { facts: formatFacts(status) }),
    ...(status.epoch > 0 &&
      status.leaseLeftUs !== null && { lease: `${Math.round(status.leaseLeftUs / 1000)} ms` }),
    ...(present !== undefined && { keys: count(present), inFlight: count(countInFlight(status)) }),
    ...(rate !== undefined && { rate: count(Math.round(rate)) }),
    ...(memory !== undefined && { memory: `${Math.round(memory / 1e6)} MB` }),
  };
}

/** Counts the keys with an update in flight, which are those in any protocol state but valid (`V`). */
function countInFlight({ keys }: NodeStatus): number {
  const pending = Object.entries(keys).filter(
    ([state]) => !['V', 'all', 'present'].includes(state),
  );
  return pending.reduce((sum, [, each]) => sum + each, 0);
}

/** Returns the protocol messages sent and received per second between two samples. */
function messageRate(
  node: NodeReport,
  now: ClusterReport,
  before?: ClusterReport,
): number | undefined {
  const previousStatus = before?.nodes.find(({ name }) => name === node.name)?.status;
  const { status } = node;
  if (before === undefined || previousStatus === undefined || status === undefined)
    return undefined;
  if (status.incarnation !== previousStatus.incarnation || now.upMs <= before.upMs)
    return undefined;
  return (
    ((countMessages(status) - countMessages(previousStatus)) * 1000) / (now.upMs - before.upMs)
  );
}

function countMessages({ counters }: NodeStatus): number {
  return (counters['framesSent'] ?? 0) + (counters['framesReceived'] ?? 0);
}

/** Formats a table with two spaces between columns, dropping low-priority columns until it fits. */
function formatTable(rows: readonly Row[], columns: readonly Column[], width: number): string[] {
  const words = [
    columns.map(({ title }) => title),
    ...rows.map((each) => columns.map(({ key }) => each[key] ?? '–')),
  ];
  const widths = columns.map((_, i) => Math.max(...words.map((line) => line[i]?.length ?? 0)));
  const totalWidth = widths.reduce((sum, each) => sum + 2 + each, 0);
  if (totalWidth > width && columns.length > 1) {
    const lowestPriority = Math.min(...columns.map(({ priority }) => priority));
    return formatTable(
      rows,
      columns.filter(({ priority }) => priority !== lowestPriority),
      width,
    );
  }
  return words.map((line) =>
    line
      .map((word, i) => `  ${word.padEnd(widths[i] ?? 0)}`)
      .join('')
      .trimEnd(),
  );
}

/** Formats a duration as `42 s`, `3 m` or `2 h 5 m`. */
export function duration(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  return minutes < 60 ? `${minutes} m` : `${Math.floor(minutes / 60)} h ${minutes % 60} m`;
}
