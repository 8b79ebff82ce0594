/** Plans the workload: the operation weights, the transaction length and the key distribution. */
import { given } from '../../base/given.ts';
import type { OpName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../clients/workload.ts';
import type { Target } from '../../cluster/target.ts';
import type { PlanContext } from './plan-context.ts';
import { isReadName } from '../clients/updates.ts';
import type { Plan } from './plan.ts';
import { requireInteger } from './plan-numbers.ts';
import { planPayloads } from './plan-payloads.ts';
import type { PlanRequest } from './plan-request.ts';

const DEFAULT_KEYS = 10;
const DEFAULT_OPS_PER_KEY = 1000;

export function planWorkload(
  request: PlanRequest,
  context: PlanContext,
  mix: Plan['workload']['mix'],
): Plan['workload'] {
  const { workload, module, subject } = context;
  const defaults = { ...subject.target.defaults, ...workload.defaults };
  const opsPerKey = request.opsPerKey ?? defaults.opsPerKey ?? DEFAULT_OPS_PER_KEY;
  const planned = {
    name: workload.name,
    ...given({ module: module?.path, sha256: module?.sha256 }),
    keys: requireInteger('--keys', request.keys ?? defaults.keys ?? DEFAULT_KEYS, 1, 1_000_000),
    opsPerKey: requireInteger('--ops-per-key', opsPerKey, 0, 1_000_000),
    distribution: planDistribution(request.keyDistribution ?? 'uniform'),
    mix,
    ...planTxnLength(request.maxTxnLength, workload, context),
  };
  return { ...planned, ...planPayloads(request, context, planned) };
}

/** Throws a `UserError` if the system lacks an operation that the workload cannot do without. */
export function checkNeeds(workload: Workload, { operations, system }: PlanContext): void {
  // An unsupported operation is not fatal if it has a weight, because it can be left out of the mix.
  const missing = workload.needs.filter((f) => !(f in workload.mix) && !operations.includes(f));
  if (missing.length === 0) return;
  throw new UserError(
    `the workload ${workload.name} needs ${missing.join(', ')}, which ${system} does not support.`,
    `${system} supports: ${operations.join(', ')}. Choose another workload with --workload.`,
  );
}

/** Returns the requested weights, or else the workload's defaults without the unsupported operations. */
export function planMix(
  text: string | undefined,
  workload: Workload,
  context: PlanContext,
): Readonly<Record<string, number>> {
  const { system } = context;
  // In a transactional run, the workload's operations become micro-operations, so the system needs only `txn`.
  const operations = usesTransactions(workload, context)
    ? (Object.keys(workload.mix) as OpName[])
    : [...context.operations, ...adaptedOperations(workload)];
  const mix = text === undefined ? defaultWeights(workload, operations) : parseMix(text, workload);
  // A workload without weights chooses its operations itself.
  if (Object.keys(workload.mix).length === 0) return mix;
  const usedNames = Object.keys(mix).filter((f) => mix[f] !== 0);
  const missing = usedNames.filter((f) => !operations.includes(f));
  // Reads alone prove nothing, so a read-only mix must be requested explicitly.
  const hasUpdates =
    usedNames.some((f) => !isReadName(f)) || (text !== undefined && usedNames.length > 0);
  if (hasUpdates && missing.length === 0) return mix;
  throw new UserError(
    missing.length > 0
      ? `--mix includes ${missing.join(', ')}, which ${system} does not support.`
      : `${system} supports none of the updates in the workload ${workload.name}.`,
    `${system} supports: ${operations.join(', ')}. Choose another workload with --workload.`,
  );
}

/**
 * Removes the operations that affect the whole store from the default mix. If `--mix` names one, it is rejected when
 * the run starts.
 */
export function planStoreWide(
  mix: Plan['workload']['mix'],
  request: PlanRequest,
  { storeWide = [] }: PlanContext,
): Pick<Plan, 'withheld' | 'allowStoreWide'> & { readonly mix: Plan['workload']['mix'] } {
  if (request.allowStoreWide === true) return { mix, allowStoreWide: true };
  const withheld = storeWide.filter((f) => (mix[f] ?? 0) > 0);
  if (withheld.length === 0 || request.mix !== undefined) return { mix };
  return { mix: { ...mix, ...Object.fromEntries(withheld.map((f) => [f, 0])) }, withheld };
}

/** Returns the operations that the workload's adapter implements with those in `needs`. */
function adaptedOperations(workload: Workload): OpName[] {
  if (workload.adapter === undefined) return [];
  return Object.keys(workload.mix).filter((f) => !workload.needs.includes(f));
}

/** Returns the operations that clients invoke. `inTransactions` is true if they are grouped into transactions. */
export function usedOperations(
  { needs }: Workload,
  mix: Plan['workload']['mix'],
  inTransactions: boolean,
): OpName[] {
  if (inTransactions) return ['txn'];
  return [...new Set([...needs, ...Object.keys(mix)])].filter((f) => mix[f] !== 0);
}

/** Whether the system can run the workload without the user naming it. */
export function supportsWorkload(
  workload: Workload,
  { name: system, operations }: Pick<Target, 'name' | 'operations'>,
): boolean {
  const context = { system, operations, workload } as PlanContext;
  try {
    checkNeeds(workload, context);
    planMix(undefined, workload, context);
    return true;
  } catch {
    return false;
  }
}

/** The default maximum transaction length, as in Elle's workloads. */
const DEFAULT_TXN_LENGTH = 4;
const TXN_LENGTH_MAX = 1000;

/** Whether both the workload and the system use transactions. */
export function usesTransactions({ transactions }: Workload, { operations }: PlanContext): boolean {
  return transactions === true && operations.includes('txn');
}

/** Throws a `UserError` if several micro-operations are requested without transactions. */
export function planTxnLength(
  requested: number | undefined,
  workload: Workload,
  context: PlanContext,
): Pick<Plan['workload'], 'txnLength'> {
  if (usesTransactions(workload, context)) {
    const maxLength = requested ?? DEFAULT_TXN_LENGTH;
    return { txnLength: requireInteger('--max-txn-length', maxLength, 1, TXN_LENGTH_MAX) };
  }
  if (requested === undefined || requested === 1) return {};
  if (workload.transactions !== true)
    throw new UserError(
      `--max-txn-length ${requested}: the workload ${workload.name} has no transactions.`,
      'Choose --workload list-append or rw-register.',
    );
  throw new UserError(
    `--max-txn-length ${requested}: ${context.system} does not support multi-key transactions.`,
    'Use a length of 1, or test a target whose operations include txn.',
  );
}

function defaultWeights({ mix }: Workload, operations: readonly OpName[]): Record<string, number> {
  return Object.fromEntries(
    Object.entries(mix).map(([f, weight]) => [f, operations.includes(f) ? weight : 0]),
  );
}

function parseMix(text: string, workload: Workload): Record<string, number> {
  const operationNames = Object.keys(workload.mix);
  const mix: Record<string, number> = Object.fromEntries(operationNames.map((f) => [f, 0]));
  for (const part of text.split(',')) {
    const [, f = '', weight] = /^\s*([\w-]+)=(\d+)\s*$/.exec(part) ?? [];
    if (weight === undefined || !operationNames.includes(f)) {
      throw new UserError(
        `--mix ${part.trim()}: the workload ${workload.name} has no such operation.`,
        `Its operations and default weights are ${formatMix(workload.mix)}.`,
      );
    }
    mix[f] = Number(weight);
  }
  if (Object.values(mix).every((weight) => weight === 0))
    throw new UserError(
      '--mix gives every operation the weight 0.',
      `Give at least one a positive weight, as in ${formatMix(workload.mix)}.`,
    );
  return mix;
}

function formatMix(mix: Readonly<Record<string, number>>): string {
  return Object.entries(mix)
    .map(([f, weight]) => `${f}=${weight}`)
    .join(',');
}

/** Parses `uniform`, or `zipf:` with a positive exponent. */
function planDistribution(text: string): Plan['workload']['distribution'] {
  if (text === 'uniform') return text;
  const exponent = /^zipf:(\d+(?:\.\d+)?)$/.exec(text)?.[1];
  if (exponent !== undefined && Number(exponent) > 0) return { zipf: Number(exponent) };
  throw new UserError(
    `Invalid --key-dist "${text}": expected uniform or zipf:EXPONENT.`,
    'For example: --key-dist zipf:0.99',
  );
}
