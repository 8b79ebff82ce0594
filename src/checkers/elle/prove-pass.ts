/**
 * Builds the verdict for a history that has none of the anomalies that Elle's rules find. Each requested model is
 * proved, refuted or left undecided, and the evidence is verified. The self-check must also pass.
 */
import type { Txns } from '../../history/columnar/txns.ts';
import type { Limits, Valid, VerdictBase, Verdict } from '../verdict.ts';
import type { TxnAnalysis } from './analyze.ts';
import { type ModelDecision, ModelDecider } from './decide-model.ts';
import { refutationAnomaly } from './explain-refutation.ts';
import { LEVELS, STRICT } from './levels.ts';
import { checkedAs, explainUnproved, implies, isListed, summarizeConsistency } from './models.ts';
import { explainMissingOrder, markUntimed, recordedLevel } from './recorded-orders.ts';
import { type Counterexample, refute, shrinkCounterexample } from './refutation.ts';
import { runTxnSelfCheck } from './self-check.ts';
import { verifyAnomalies } from './verify-anomaly.ts';
import { verifyCommitOrder } from './verify-commit-order.ts';
import type { KeyAssumption } from './version-order.ts';

export interface ProofOptions {
  /** The assumptions about each key's version order, such as `linearizable-keys`. */
  readonly keyAssumptions?: readonly KeyAssumption[] | undefined;
  /** Whether a history without anomalies is `unknown`, rather than valid, if the models cannot be proved. */
  readonly requireProof?: boolean | undefined;
  /** The limits of the check. Only `steps` applies, and it bounds the search for each isolation level. */
  readonly limits?: Limits | undefined;
  /** Whether to skip the self-check and omit the commit order from the verdict. */
  readonly verdictOnly?: boolean | undefined;
}

type Proof = Extract<ModelDecision, { outcome: 'proved' }>;

/**
 * Tries to prove each requested model and returns the verdict. `base` holds the fields that do not depend on the
 * outcome.
 */
export function provePass(
  analysis: TxnAnalysis,
  requestedModels: readonly string[],
  { keyAssumptions = [], verdictOnly, requireProof, limits }: ProofOptions,
  base: VerdictBase & Required<Pick<VerdictBase, 'consistency'>>,
): Verdict {
  const { txns } = analysis.inference;
  const decider = new ModelDecider(analysis, limits?.steps);
  const proofs = new Map<Proof['level'], Proof>();
  const unprovedModels: string[] = [];
  const missingOrders: Record<string, string> = {};
  for (const model of requestedModels) {
    const decision = decider.decide(model);
    if (decision.outcome === 'refuted')
      return refutedVerdict(txns, requestedModels, decision.counterexample, base);
    const isProved = decision.outcome === 'proved';
    const level = isProved ? decision.level && recordedLevel(txns, decision.level) : undefined;
    const missingOrder = explainMissingOrder(txns, model, level);
    if (missingOrder !== undefined) missingOrders[model] = missingOrder;
    if (!isProved || missingOrder !== undefined) unprovedModels.push(model);
    if (isProved && level !== undefined) proofs.set(level, { ...decision, level });
    else if (isProved && missingOrder === undefined) proofs.set(undefined, decision);
  }
  for (const { level, order } of proofs.values()) {
    const problem = level && order && verifyCommitOrder(txns, order, level);
    if (problem !== undefined)
      return checkerBugVerdict(base, `The commit order failed verification: ${problem}.`);
  }
  const substitutes = unprovedModels
    .map((model) => [model, checkedAs(model)] as const)
    .filter(([, weaker]) => weaker.length > 0);
  const commonFields = {
    ...base,
    checker: [base.checker, ...[...proofs.values()].map(describeProof)].join('; '),
    consistency: {
      ...base.consistency,
      incomplete: unprovedModels,
      ...(Object.keys(missingOrders).length > 0 && { missingOrders }),
      ...(substitutes.length > 0 && { checkedAs: Object.fromEntries(substitutes) }),
    },
  };
  if (requireProof === true && unprovedModels[0] !== undefined)
    return {
      ...commonFields,
      valid: 'unknown',
      reason: 'not-proved',
      why: `No anomaly was found, but ${unprovedModels[0]} is not proved: ${missingOrders[unprovedModels[0]] ?? explainUnproved(unprovedModels[0])}.`,
    };
  const validVerdict = {
    ...commonFields,
    valid: true,
    proved: unprovedModels.length === 0,
  } as const;
  if (verdictOnly === true) return validVerdict;
  const selfCheck = runTxnSelfCheck(txns, requestedModels, keyAssumptions);
  if (selfCheck.found < selfCheck.injected)
    return checkerBugVerdict(
      base,
      `The self-check detected only ${selfCheck.found} of the ${selfCheck.injected} violations injected into copies of the history (missed: ${selfCheck.missed.join(', ')}).`,
    );
  return {
    ...validVerdict,
    ...ordersOf(txns, [...proofs.values()]),
    ...(selfCheck.injected > 0 && {
      power: { planted: selfCheck.injected, found: selfCheck.found },
    }),
    ...(selfCheck.injected === 0 && { weak: true }),
  };
}

function describeProof({ level, order }: Proof): string {
  if (level === undefined) return 'no forbidden anomaly exists';
  const orderNote = `${level.rule === 'serial' ? 'serial' : 'commit'} order found and replayed: `;
  return `${order === undefined ? '' : orderNote}${level.model} is proved`;
}

/** Converts the orders of the proofs from transaction indices to event indices. */
function ordersOf(
  { invoked }: Txns,
  proofs: readonly Proof[],
): Pick<Valid, 'serialOrder' | 'commitOrder'> {
  const orders: { serialOrder?: Int32Array; commitOrder?: Int32Array } = {};
  for (const { level, order } of proofs)
    if (order !== undefined)
      orders[level?.rule === 'serial' ? 'serialOrder' : 'commitOrder'] ??= order.map((entry) =>
        entry < 0 ? ~(invoked[~entry] as number) : (invoked[entry] as number),
      );
  return orders;
}

/**
 * Builds the invalid verdict for a counterexample. It names the weakest violated isolation level, which is the most
 * informative one.
 */
function refutedVerdict(
  txns: Txns,
  requestedModels: readonly string[],
  original: Counterexample,
  base: VerdictBase,
): Verdict {
  const minimal = shrinkCounterexample(original);
  const weakest = weakestViolation(minimal, requestedModels);
  const candidateAnomalies = [minimal, weakest].map((each) => refutationAnomaly(txns, each));
  const problem = verifyAnomalies(txns, candidateAnomalies);
  if (problem !== undefined)
    return checkerBugVerdict(base, `The evidence failed verification: ${problem}.`);
  // A violation of strict serializability keeps the type `no-serial-order`, which scripts rely on, even if weaker
  // levels are violated too.
  const anomalies =
    minimal.level === STRICT ? candidateAnomalies.slice(0, 1) : candidateAnomalies.slice(1);
  const types = [...anomalies, ...candidateAnomalies.slice(1)].map(({ type }) => [type, 1]);
  const counts = { ...base.consistency?.found, ...Object.fromEntries(types) };
  const consistency = summarizeConsistency(
    requestedModels,
    counts,
    base.consistency?.keyAssumptions,
  );
  return { ...base, valid: false, anomalies, consistency: markUntimed(txns, consistency) };
}

function weakestViolation(
  counterexample: Counterexample,
  requestedModels: readonly string[],
): Counterexample {
  const { inference, level } = counterexample;
  for (const weakerLevel of LEVELS.toReversed()) {
    if (
      weakerLevel === level ||
      !implies(level.model, weakerLevel.model) ||
      !isListed(weakerLevel.model, requestedModels)
    )
      continue;
    const violation = refute(inference, weakerLevel);
    if (violation !== undefined) return shrinkCounterexample(violation);
  }
  return counterexample;
}

/** Builds the unknown verdict for evidence that fails verification, which indicates a bug in the checker. */
export function checkerBugVerdict(base: VerdictBase, why: string): Verdict {
  return {
    ...base,
    valid: 'unknown',
    reason: 'crashed-check',
    why: `${why} This is a bug in the checker.`,
  };
}
