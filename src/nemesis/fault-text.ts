/** Formats faults and schedules, as in `partition halves {n1 n2 | n3}`. */
import { plural } from '../base/format.ts';
import type { NodeName } from '../base/operation.ts';
import { formatDiskTrigger } from './disk-operations.ts';
import { parseDistribution } from './distribution.ts';
import { type CoverageGoal, type Fault, type Schedule, scheduleEndNs } from './fault.ts';
import type { End, Episode, Wait } from './timing.ts';
import {
  findEpisode,
  findHandover,
  isCompanion,
  isHandover,
  isInEpisode,
  needsLaggingNode,
} from './timing-access.ts';
import { type FaultSummary, summarizeFault } from './fault-summary.ts';
import type { Link } from './selection.ts';

/** Formats a fault, such as `partition one-way n1→n2` or `messages lose 30 % on all links`. */
export function formatFault(fault: FaultSummary, nodes: readonly NodeName[]): string {
  const types = fault.messageTypes === undefined ? '' : `of ${fault.messageTypes.join(', ')}`;
  const name = [fault.kind === 'custom' ? '' : fault.kind, fault.shape].join(' ').trim();
  return [name, formatParams(fault.params), types, formatScope(fault, nodes), formatMoment(fault)]
    .filter((part) => part !== '')
    .join(' ');
}

/** Returns one line per fault and one per skipped kind. The handovers and episodes come last, because they have no times of their own. */
export function formatSchedule(
  { faults, skipped, coverage }: Schedule,
  nodes: readonly NodeName[],
): string[] {
  const isTimed = (fault: Fault): boolean =>
    !isHandover(fault) && !isCompanion(fault) && !isInEpisode(fault);
  const untimed = faults.filter((fault) => !isTimed(fault) && !isInEpisode(fault));
  const episodes = faults.filter(isInEpisode);
  return [
    ...faults.filter(isTimed).map((fault) => {
      const period = formatPeriod(fault.atNs, fault.atNs + fault.forNs);
      return `${period}  ${formatPlanned(fault, nodes)}`;
    }),
    ...formatHandovers(untimed, nodes, coverage),
    ...formatEpisodes(episodes, nodes),
    ...skipped.map(({ kind, reason }) => `skipped  ${kind}: ${reason}`),
  ];
}

function formatHandovers(
  faults: readonly Fault[],
  nodes: readonly NodeName[],
  coverage: CoverageGoal | undefined,
): string[] {
  if (faults[0] === undefined) return [];
  const period = formatPeriod(faults[0].atNs, scheduleEndNs(faults));
  let count = 0;
  const lines = faults.map((fault) => {
    const label = isHandover(fault) ? `handover ${++count}` : '';
    return `${label.padStart(period.length)}  ${formatPlanned(fault, nodes)}`;
  });
  const length =
    coverage === undefined
      ? 'as many handovers as fit'
      : `handovers until ${coverage.handovers} have been attempted and ${plural(coverage.updates, 'update')} acknowledged`;
  return [`${period}  ${length}; each partition lasts until the majority takes over`, ...lines];
}

function formatEpisodes(faults: readonly Fault[], nodes: readonly NodeName[]): string[] {
  if (faults[0] === undefined) return [];
  const width = formatPeriod(0, 0).length;
  const episodes = faults.map(findEpisode);
  const lines = faults.flatMap((fault, i) => {
    const { number, action, isScripted } = episodes[i] as Episode;
    const label = number === episodes[i - 1]?.number ? '' : `episode ${number}`;
    const line = formatPlanned(fault, nodes);
    const rows = isScripted && label !== '' ? [`${action}:`, line] : [line];
    return rows.map((row, j) => `${(j === 0 ? label : '').padStart(width)}  ${row}`);
  });
  const length = faults[0].deadlineNs === undefined ? 'episodes' : 'as many episodes as fit';
  return [
    `${'then'.padStart(width)}  ${length}; each fault waits until the system is busy`,
    ...lines,
  ];
}

/** Formats a fault with those parts of its timing that the heading of its phase does not state. */
function formatPlanned(fault: Fault, nodes: readonly NodeName[]): string {
  const completes = findHandover(fault)?.completes;
  return [
    formatFault(summarizeFault(fault), nodes),
    isCompanion(fault) && isInEpisode(fault) && 'at the same time',
    ...fault.waits.map((wait) => describeWait(wait, isInEpisode(fault))),
    describeEnd(fault.end),
    needsLaggingNode(fault) && 'if the follower still lags',
    completes !== undefined && `which ends "${completes}"`,
  ]
    .filter(Boolean)
    .join(', ');
}

function describeWait(wait: Wait, inEpisode: boolean): string {
  switch (wait.type) {
    case 'leader':
      return 'moved to the leader';
    case 'operation':
      return inEpisode ? '' : `after the next ${wait.name}`;
    case 'message':
      return `moved to the ${wait.message.target} of the next ${wait.message.type}`;
    case 'disk-operation':
      return wait.at.inRecovery && !inEpisode ? 'in the recovery' : '';
    case 'disk-writes':
      return `after ${plural(wait.count, 'disk write')}`;
    case 'takeover':
      return 'after the takeover';
    case 'lagging':
    case 'settled':
    case 'recovered':
    case 'follower':
    case 'busy':
      return '';
  }
}

function describeEnd(end: End): string {
  switch (end.type) {
    case 'enclosed':
      return 'while the next faults occur';
    case 'last':
      return 'or until the handovers end';
    case 'takeover':
      return end.updates === 0 ? 'without updates' : '';
    case 'duration':
      return end.prolongation ? 'until well after the takeover' : '';
    case 'outage':
    case 'crash':
    case 'failover':
    case 'reaction':
      return '';
  }
}

function formatPeriod(fromNs: number, toNs: number): string {
  return [fromNs, toNs].map((ns) => `${(ns / 1e9).toFixed(3).padStart(8)} s`).join(' to ');
}

/** Formats what a fault interrupts, such as `before the sync of log during checkpoint`. */
export function formatMoment({
  atStep,
  maintenance,
}: Pick<FaultSummary, 'atStep' | 'maintenance'>): string {
  return [atStep && formatDiskTrigger(atStep), maintenance && `during ${maintenance}`]
    .filter(Boolean)
    .join(' ');
}

function formatParams(params: Fault['params']): string {
  const { delayMs, jitterMs = 0, distribution } = params;
  // Uniform jitter only adds to the delay.
  const isRange =
    delayMs !== undefined && jitterMs > 0 && parseDistribution(distribution) === 'uniform';
  const units: Readonly<Record<string, (x: number) => string>> = {
    percent: (x) => `${x} %`,
    delayMs: (x) => (isRange ? `${x} to ${x + jitterMs} ms` : `${x} ms`),
    jitterMs: (x) => (x === 0 || isRange ? '' : `± ${x} ms`),
    burst: (x) => `in bursts of ${x}`,
    seed: () => '',
    kbit: (x) => `${x} kbit/s`,
    distribution: (x) => (x === 0 ? '' : parseDistribution(x)),
    survivors: () => '',
    trapped: () => '',
    deferred: () => '',
    turn: () => '',
    lateMs: (x) => `(a minority returns ${x} ms later)`,
    defaults: (x) => (x === 1 ? '(restart with the default settings)' : ''),
    watchMs: () => '',
    gapMs: (x) => `with gaps of ${x} ms`,
    leaderLast: () => '(leader last)',
    outage: () => '(long outage)',
    byType: (x) => (x === 1 ? 'by type' : ''),
    atOnce: (x) => (x === 1 ? 'immediately' : ''),
    offsetMs: (x) => `${x > 0 ? '+' : ''}${x} ms`,
    periodMs: (x) => `every ${x} ms`,
    ratePpm: (x) => `${x > 0 ? '+' : ''}${x} ppm`,
    torn: (x) => (x === 1 ? 'with torn writes' : ''),
    onGrowth: (x) => (x === 1 ? 'for growing files' : ''),
    cutsPower: (x) => (x === 1 ? 'until a power loss' : ''),
    mounted: () => '',
    staysDirty: () => '',
    onSync: (x) => (x === 1 ? 'on fsync' : 'on write'),
  };
  return Object.entries(params)
    .map(([name, x]) => units[name]?.(x) ?? `${name} ${x}`)
    .filter((part) => part !== '')
    .join(' ');
}

function formatScope(
  fault: Pick<Fault, 'kind' | 'nodes' | 'links'>,
  nodes: readonly NodeName[],
): string {
  if (fault.nodes === 'leader') return 'the leader';
  if (fault.links.length === 0) return fault.nodes.length === 0 ? '' : `{${fault.nodes.join(' ')}}`;
  if (fault.kind === 'member') {
    const recipients = new Set(fault.links.map(([recipient]) => recipient));
    return `{${fault.nodes.join(' ')}} through {${[...recipients].join(' ')}}`;
  }
  // In a Compose project, a fault may involve services that no client connects to.
  const linked = [...new Set(fault.links.flat())];
  const isAmongNodes = linked.every((node) => nodes.includes(node));
  if (isAmongNodes && fault.links.length === nodes.length * (nodes.length - 1))
    return 'on all links';
  const groups =
    fault.kind === 'partition'
      ? formatSides(fault.links, isAmongNodes ? nodes : linked)
      : undefined;
  return groups ?? formatLinks(fault.links);
}

/** Formats the links as `{n1 n2 | n3}` if they are exactly a cut between two groups. */
function formatSides(links: readonly Link[], nodes: readonly NodeName[]): string | undefined {
  const linkSet = new Set(links.map(([a, b]) => `${a} ${b}`));
  const [first] = nodes;
  if (first === undefined) return undefined;
  const right = nodes.filter((node) => linkSet.has(`${first} ${node}`));
  const left = nodes.filter((node) => !right.includes(node));
  const isCompleteCut = left.every((a) =>
    right.every((b) => linkSet.has(`${a} ${b}`) && linkSet.has(`${b} ${a}`)),
  );
  if (right.length === 0 || !isCompleteCut || links.length !== 2 * left.length * right.length)
    return undefined;
  return `{${left.join(' ')} | ${right.join(' ')}}`;
}

/** Formats links as `n1–n2` for both directions and `n1→n3` for one. */
function formatLinks(links: readonly Link[]): string {
  const linkSet = new Set(links.map(([a, b]) => `${a} ${b}`));
  return links
    .flatMap(([a, b]) => {
      if (!linkSet.has(`${b} ${a}`)) return [`${a}→${b}`];
      return a < b ? [`${a}–${b}`] : [];
    })
    .join(' ');
}
