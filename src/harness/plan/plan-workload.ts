/** The part of a plan that says what clients do: weights of operations, distribution of keys. */
import type { OpName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Workload } from '../clients/workload.ts';
import type { Target } from '../target.ts';
import type { PlanContext } from './plan-context.ts';
import type { Plan } from './plan.ts';
import { whole } from './plan-numbers.ts';

/** Throws a `UserError` where the system lacks an operation that cannot be left out of the mix. */
export function checkNeeds(workload: Workload, { operations, system }: PlanContext): void {
  // An operation that has a weight can be left out of the mix.
  const missing = workload.needs.filter((f) => !(f in workload.mix) && !operations.includes(f));
  if (missing.length === 0) return;
  throw new UserError(
    `the workload ${workload.name} needs ${missing.join(', ')}, which ${system} does not have.`,
    `${system} has: ${operations.join(', ')}. Choose another workload with --workload.`,
  );
}

/** Weights as asked for; by default the workload's own, without operations the system does not have. */
export function planMix(
  text: string | undefined,
  workload: Workload,
  context: PlanContext,
): Readonly<Record<string, number>> {
  const { system } = context;
  // With transactions the workload's operations become parts of one, the only kind that the system needs.
  const operations = joins(workload, context)
    ? (Object.keys(workload.mix) as OpName[])
    : context.operations;
  const mix = text === undefined ? ownMix(workload, operations) : askedMix(text, workload);
  // A workload without weights chooses its operations itself.
  if (Object.keys(workload.mix).length === 0) return mix;
  const used = Object.keys(mix).filter((f) => mix[f] !== 0);
  const missing = used.filter((f) => !operations.includes(f));
  // Reads alone show nothing: only who asks for them by --mix gets them.
  const changes = used.some((f) => f !== 'read') || (text !== undefined && used.length > 0);
  if (changes && missing.length === 0) return mix;
  throw new UserError(
    missing.length > 0
      ? `--mix asks for ${missing.join(', ')}, which ${system} does not have.`
      : `the workload ${workload.name} changes nothing in a way that ${system} has.`,
    `${system} has: ${operations.join(', ')}. Choose another workload with --workload.`,
  );
}

/** Returns the operations that clients invoke. `joined` says whether they become parts of transactions. */
export function usedOperations(
  { needs }: Workload,
  mix: Plan['workload']['mix'],
  joined: boolean,
): OpName[] {
  if (joined) return ['txn'];
  return [...new Set([...needs, ...Object.keys(mix)])].filter((f) => mix[f] !== 0);
}

/** True: clients can run the workload on this system. */
export function fits(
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

/** Default for the longest transaction, in micro-operations, as in Elle's own workloads. */
const DEFAULT_TXN_LENGTH = 4;
const TXN_LENGTH_MAX = 1000;

/** Does the workload make transactions, and does the system have them? */
export function joins({ transactions }: Workload, { operations }: PlanContext): boolean {
  return transactions === true && operations.includes('txn');
}

/** Throws a `UserError` where several micro-operations are asked for and there are no transactions. */
export function planTxnLength(
  asked: number | undefined,
  workload: Workload,
  context: PlanContext,
): Pick<Plan['workload'], 'txnLength'> {
  if (joins(workload, context)) {
    const longest = asked ?? DEFAULT_TXN_LENGTH;
    return { txnLength: whole('--max-txn-length', longest, 1, TXN_LENGTH_MAX) };
  }
  if (asked === undefined || asked === 1) return {};
  if (workload.transactions !== true)
    throw new UserError(
      `--max-txn-length ${asked}: the workload ${workload.name} has no transactions.`,
      'Choose one that has: --workload list-append, or rw-register.',
    );
  throw new UserError(
    `--max-txn-length ${asked}: ${context.system} does not support multi-key transactions.`,
    'Leave it at 1 (an append, a write or a read each), or test a system with transactions: --target ./target.ts, with txn among its operations.',
  );
}

function ownMix({ mix }: Workload, operations: readonly OpName[]): Record<string, number> {
  return Object.fromEntries(
    Object.entries(mix).map(([f, weight]) => [f, operations.includes(f) ? weight : 0]),
  );
}

function askedMix(text: string, workload: Workload): Record<string, number> {
  const known = Object.keys(workload.mix);
  const mix: Record<string, number> = Object.fromEntries(known.map((f) => [f, 0]));
  for (const part of text.split(',')) {
    const [, f = '', weight] = /^\s*([\w-]+)=(\d+)\s*$/.exec(part) ?? [];
    if (weight === undefined || !known.includes(f)) {
      throw new UserError(
        `--mix ${part.trim()}: the workload ${workload.name} has no such weight.`,
        `Its operations with their defaults: ${mixText(workload.mix)}.`,
      );
    }
    mix[f] = Number(weight);
  }
  if (Object.values(mix).every((weight) => weight === 0))
    throw new UserError(
      '--mix leaves no operation to do.',
      `Give one of them a weight: ${mixText(workload.mix)}.`,
    );
  return mix;
}

function mixText(mix: Readonly<Record<string, number>>): string {
  return Object.entries(mix)
    .map(([f, weight]) => `${f}=${weight}`)
    .join(',');
}

/** `uniform`, or `zipf:` and an exponent above 0. */
export function planDistribution(text: string): Plan['workload']['distribution'] {
  if (text === 'uniform') return text;
  const exponent = /^zipf:(\d+(?:\.\d+)?)$/.exec(text)?.[1];
  if (exponent !== undefined && Number(exponent) > 0) return { zipf: Number(exponent) };
  throw new UserError(
    `--key-dist ${text} is not known.`,
    'Choose uniform, or zipf with an exponent: zipf:0.99.',
  );
}
