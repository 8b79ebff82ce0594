/** The rule that each kind of fault must take effect. Runs, retries, batches, trials, hunts and merged shards all use it. */
import { joinList } from '../../base/format.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import { type Fault, nameKind } from '../../nemesis/fault.ts';
import { findUnmet, type Obligation, selectDecisive } from './obligation.ts';

export interface OwedFault {
  /** The kind, or the name of a custom fault. */
  readonly kind: string;
  /** If set, the fault must take effect on one of these. */
  readonly nodes?: readonly NodeName[];
  /** Whether the user named the fault, named only the schedule that drew it, or left the choice to hermes. */
  readonly origin: 'named' | 'drawn' | 'default';
  /** If the runtime cannot inject the fault, the reason and the remedy. */
  readonly unsupported?: string;
}

export interface FaultEffect {
  readonly kind: string;
  readonly bitten: boolean;
  readonly nodes?: readonly NodeName[];
  readonly error?: string | undefined;
}

const TRY_AGAIN = 'try a longer --time-limit, another seed, or --allow-missing-faults';

type Shaped = Pick<Fault, 'kind' | 'shape'>;

export function oweKinds(
  faults: readonly Shaped[],
  origin: OwedFault['origin'] = 'drawn',
): OwedFault[] {
  return Array.from(new Set(faults.map(nameKind)), (kind) => ({ kind, origin }));
}

/** Accepts the faults of a run's record as well as those of its results. */
export function listEffects(
  faults: readonly (Omit<FaultEffect, 'kind'> & (Shaped | { readonly fault: Shaped }))[],
): FaultEffect[] {
  return faults.map((each) => ({ ...each, kind: nameKind('fault' in each ? each.fault : each) }));
}

/** Returns an unmet obligation for each fault that never took effect. It is named after that fault. */
export function findMissingFaults(
  owed: readonly OwedFault[],
  effects: readonly FaultEffect[],
): Obligation[] {
  const byName = [...Map.groupBy(owed, nameOwed)];
  const evidence = byName.map(([name, [fault]]) => ({
    name,
    isMet: effects.some((effect) => effect.bitten && matches(fault as OwedFault, effect)),
  }));
  const unmet = findUnmet(
    byName.map(([name, same]) => toObligation(name, same)),
    evidence,
  );
  const unsupported = unmet.filter(({ remedy }) => remedy !== TRY_AGAIN);
  const attempted = unmet.filter(({ remedy }) => remedy === TRY_AGAIN);
  const ineffective = [...Map.groupBy(attempted, ({ level }) => level).values()].flatMap(
    (group) => {
      const missing = group.map(({ name }) => name);
      const error = effects.find((each) => missing.includes(each.kind) && each.error)?.error;
      const problem = describeMissing(missing, group[0]?.level === 'requested', error);
      return group.map((each) => ({ ...each, problem, detail: { missing } }));
    },
  );
  return [...unsupported, ...ineffective];
}

export interface BatchVerdict {
  /** The worst verdict of all runs. */
  readonly valid: Verdict['valid'];
  /** The kinds of faults that took effect in none of the runs. If the batch is valid, they were only defaults. */
  readonly toothless: readonly string[];
}

export function qualifyBatch(valid: Verdict['valid'], unmet: readonly Obligation[]): BatchVerdict {
  return {
    valid: selectDecisive(valid, unmet).length > 0 ? 'unknown' : valid,
    toothless: unmet.map(({ name }) => name),
  };
}

function nameOwed({ kind, nodes }: OwedFault): string {
  return nodes === undefined ? kind : `${kind} of ${nodes.join(' or ')}`;
}

function matches({ kind, nodes }: OwedFault, effect: FaultEffect): boolean {
  return kind === effect.kind && (nodes?.some((node) => effect.nodes?.includes(node)) ?? true);
}

function toObligation(name: string, same: readonly OwedFault[]): Obligation {
  const isRequested = same.some(({ origin }) => origin !== 'default');
  const unsupported = same.find((each) => each.unsupported)?.unsupported;
  return {
    name,
    level: isRequested ? 'requested' : 'default',
    reason: 'fault-not-applied',
    problem: unsupported ? `no ${name} could be injected` : describeMissing([name], isRequested),
    remedy: unsupported ?? TRY_AGAIN,
  };
}

function describeMissing(names: readonly string[], isRequested: boolean, error?: string): string {
  const request = isRequested ? ` ${names.length === 1 ? 'was' : 'were'} requested but` : '';
  return `${joinList(names)}${request} never took effect${error === undefined ? '' : ` (${error})`}`;
}
