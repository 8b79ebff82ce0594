/** The rule that each kind of fault must take effect. Runs, retries, batches, trials, hunts and merged shards all use it. */
import { joinList } from '../../base/format.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import { type Fault, type FaultReport, nameKind } from '../../nemesis/fault.ts';
import { type Requirement, selectDecisive } from './requirement.ts';
import { checkUpdateCount } from './required-updates.ts';

export interface RequiredFault {
  /** The kind, or the name of a custom fault. */
  readonly kind: string;
  /** If set, the fault must take effect on one of these. */
  readonly nodes?: readonly NodeName[];
  /** Whether the user named the fault, named only the schedule that drew it, or left the choice to hermes. */
  readonly origin: 'named' | 'drawn' | 'default';
  /** If the runtime cannot inject the fault, the reason and the remedy. */
  readonly unsupported?: string;
  /** If the plan has no time for the fault, the flag that would provide it. */
  readonly remedy?: string;
}

export interface FaultEffect {
  readonly kind: string;
  readonly bitten: boolean;
  readonly nodes?: readonly NodeName[];
  readonly counters?: FaultReport['counters'];
  readonly error?: string | undefined;
  readonly details?: readonly string[] | undefined;
}

/** A run that planned any of these has tested almost nothing unless one of them took effect, even if they were defaults. */
const ESSENTIAL_KINDS: readonly string[] = ['partition', 'kill', 'pause'];

const TRY_AGAIN = 'try a longer --time-limit or another seed';
const TRY_OR_ALLOW = 'try a longer --time-limit, another seed, or --allow-missing-faults';
export const SHORTEN_SHUTDOWN = 'make the server exit within 10 s of SIGTERM';
const USE_DATA_DIR =
  "keep the data in the node's dataDir, or leave the fault out with --nemesis=-power";
const START_SERVER = 'start the server itself as the command of a node';

interface Need extends Pick<Requirement, 'level' | 'remedy'> {
  readonly isRequested: boolean;
  readonly isSupported: boolean;
  readonly error: string | undefined;
}

type Shaped = Pick<Fault, 'kind' | 'shape'>;

export function requireKinds(
  faults: readonly Shaped[],
  origin: RequiredFault['origin'] = 'drawn',
): RequiredFault[] {
  return Array.from(new Set(faults.map(nameKind)), (kind) => ({ kind, origin }));
}

/** A schedule need not use its spare faults, but it requires the kind of each one that it has injected. */
export function addStartedKinds(
  required: readonly RequiredFault[] | undefined,
  faults: readonly {
    readonly fault: Shaped;
    readonly startNs: number | undefined;
    readonly counters: FaultReport['counters'];
  }[],
): readonly RequiredFault[] | undefined {
  const started = faults.filter(
    ({ startNs, counters }) => startNs !== undefined && !counters['spared'],
  );
  const kinds = requireKinds(
    started.map(({ fault }) => fault),
    'default',
  );
  return required?.concat(kinds.filter(({ kind }) => !required.some((each) => each.kind === kind)));
}

/** Accepts the faults of a run's record as well as those of its results. */
export function listEffects(
  faults: readonly (Omit<FaultEffect, 'kind'> & (Shaped | { readonly fault: Shaped }))[],
): FaultEffect[] {
  return faults.map((each) => ({ ...each, kind: nameKind('fault' in each ? each.fault : each) }));
}

/** Returns an unmet requirement for each fault that never took effect. It is named after that fault. */
export function findMissingFaults(
  required: readonly RequiredFault[],
  effects: readonly FaultEffect[],
): Requirement[] {
  const unmet = [...Map.groupBy(required, nameRequired)].flatMap(([name, same]) => {
    const own = effects.filter((effect) => matches(same[0] as RequiredFault, effect));
    return hasTakenEffect(own)
      ? []
      : { name, kind: same[0]?.kind ?? name, ...describeNeed(same, own) };
  });
  if (!effects.some(({ kind, bitten }) => bitten && ESSENTIAL_KINDS.includes(kind)))
    for (const need of unmet)
      if (need.isSupported && ESSENTIAL_KINDS.includes(need.kind)) need.level = 'requested';
  unmet.sort((a, b) => Number(a.isSupported) - Number(b.isSupported));
  const groups = Map.groupBy(unmet, ({ level, remedy }) => `${level} ${remedy}`);
  return [...groups.values()].flatMap((group) => {
    const missing = group.map(({ name }) => name);
    const isRequested = group.every((each) => each.isRequested);
    const error = group.find((each) => each.error)?.error;
    return group.map(({ name, level, remedy, isSupported }) => ({
      name,
      level,
      reason: 'fault-not-applied',
      problem: isSupported
        ? describeMissing(missing, isRequested, error)
        : `no ${name === 'power' ? 'power loss' : name} could be injected`,
      // A weak pass needs no permission.
      remedy: remedy === TRY_AGAIN && level === 'requested' ? TRY_OR_ALLOW : remedy,
      detail: { missing },
    }));
  });
}

/** Returns the names of the requested faults that a schedule lacks, which therefore cannot take effect. */
export function listUnplanned(
  required: readonly RequiredFault[],
  faults: readonly Fault[],
): string[] {
  const planned = new Set(faults.map(nameKind));
  return required
    .filter(({ kind, origin }) => origin === 'named' && !planned.has(kind))
    .map(nameRequired);
}

/**
 * Returns whether a kind took effect, given its faults. One miss discredits them all, because the others may have been
 * too short for the clients to show theirs.
 */
export function hasTakenEffect(faults: readonly Omit<FaultEffect, 'kind'>[]): boolean {
  return faults.some(({ bitten }) => bitten) && !faults.some(isMiss);
}

/** Returns whether the clients were served during a fault that should have stopped the system. */
export function isMiss({ counters }: Pick<FaultEffect, 'counters'>): boolean {
  return counters?.['served'] !== undefined;
}

export interface BatchVerdict {
  /** The worst verdict of all runs. */
  readonly valid: Verdict['valid'];
  /** The kinds of faults that took effect in none of the runs. If the batch is valid, they were only defaults. */
  readonly toothless: readonly string[];
  /** Why the batch is unknown, if its runs together have too few updates. */
  readonly shortfall?: string;
}

/** `updates` is the number that succeeded in all runs together, if their strength depends on it. */
export function qualifyBatch(
  valid: Verdict['valid'],
  unmet: readonly Requirement[],
  updates?: number,
): BatchVerdict {
  const few = valid === true && updates !== undefined ? checkUpdateCount(updates) : undefined;
  return {
    valid: few !== undefined || selectDecisive(valid, unmet).length > 0 ? 'unknown' : valid,
    toothless: unmet.map(({ name }) => name),
    ...(few && { shortfall: `${few.problem} (${few.remedy})` }),
  };
}

function nameRequired({ kind, nodes }: RequiredFault): string {
  return nodes === undefined ? kind : `${kind} of ${nodes.join(' or ')}`;
}

function matches({ kind, nodes }: RequiredFault, effect: FaultEffect): boolean {
  return kind === effect.kind && (nodes?.some((node) => effect.nodes?.includes(node)) ?? true);
}

function describeNeed(same: readonly RequiredFault[], effects: readonly FaultEffect[]): Need {
  const unsupported = same.find((each) => each.unsupported)?.unsupported;
  const miss = effects.find(isMiss);
  const forced = effects.find(({ counters }) => counters?.['forced']);
  const isRequested = same.some(({ origin }) => origin !== 'default');
  return {
    level: isRequested ? 'requested' : 'default',
    isRequested,
    isSupported: unsupported === undefined,
    error: (miss ?? effects.find((each) => each.error))?.error ?? forced?.details?.[0],
    remedy: unsupported ?? same.find(({ remedy }) => remedy)?.remedy ?? suggestRemedy(effects),
  };
}

function suggestRemedy(effects: readonly FaultEffect[]): string {
  if (effects.some(isMiss)) return START_SERVER;
  if (effects.some(({ counters }) => counters?.['forced'])) return SHORTEN_SHUTDOWN;
  const hasFoundNoData = ({ kind, counters = {} }: FaultEffect): boolean =>
    kind === 'power' && counters['killed'] !== undefined && !counters['bytesWritten'];
  return effects.some(hasFoundNoData) ? USE_DATA_DIR : TRY_AGAIN;
}

function describeMissing(names: readonly string[], isRequested: boolean, error?: string): string {
  const request = isRequested ? ` ${names.length === 1 ? 'was' : 'were'} requested but` : '';
  return `${joinList(names)}${request} never took effect${error === undefined ? '' : ` (${error})`}`;
}
