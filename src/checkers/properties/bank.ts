/**
 * Accounts between which money moves (Jepsen's `bank`): every read of all accounts shows the same total, and no
 * account is below zero. A read is a list of balances, or of `[account, balance]`.
 *
 * The header may give `total`, `accounts` and `negativeBalances`. Otherwise total and accounts are those of the first
 * read, and negative balances are not allowed.
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { type Call, idOf, isFailed, isOk, said } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import { type Calls, type Property, anomalyOf, answering, cannotJudge } from './property.ts';

type Balances = ReadonlyMap<number | string, number>;

export const bank: Property = {
  name: 'bank',
  demands: 'every read of all accounts shows the same total, and none below zero',
  wants:
    'It wants reads of all accounts: a list of balances, or of [account, balance]; and transfers.',

  judge(calls) {
    const reads = readsIn(calls);
    const anomalies: Anomaly[] = [];
    let wanted: Wanted | undefined;
    for (const read of reads) {
      const held = balancesOf(read);
      if (held === undefined) return cannotJudge(`${said(read)} did not answer with balances.`);
      wanted ??= wantedBy(calls.header, held);
      anomalies.push(...wrongIn(calls, [reads[0] as Call, read], held, wanted));
    }
    const count = (type: string): number => anomalies.filter((a) => a.type === type).length;
    const transfers = calls.all.filter((call) => call.invoke.f === 'transfer' && !isFailed(call));
    const figures = {
      reads: reads.length,
      transfers: transfers.length,
      wrongTotals: count('wrong-total'),
      negative: count('negative-balance'),
      wrongAccounts: count('wrong-accounts'),
    };
    // If no money moved, all reads would be equal in any system.
    const observed = transfers.length === 0 && anomalies.length === 0 ? 0 : reads.length;
    return { observed, keys: 1, anomalies, figures };
  },

  verify({ calls: { header }, anomaly: { type }, first, last }) {
    const [began, held] = [balancesOf(first), balancesOf(last)];
    if (began === undefined || held === undefined) return 'it names no read of balances';
    const { total, accounts } = wantedBy(header, began);
    switch (type) {
      case 'negative-balance':
        return [...held.values()].some((b) => b < 0) ? undefined : 'no balance is below zero';
      case 'wrong-total':
        return sumOf(held) === total ? 'the total is right' : undefined;
      default:
        return held.size === accounts.length && accounts.every((account) => held.has(account))
          ? 'the accounts are the same'
          : undefined;
    }
  },

  plants(calls) {
    const reads = readsIn(calls);
    const read = reads[1] ?? (calls.header['total'] === undefined ? undefined : reads[0]);
    const value = read?.end?.value;
    if (read === undefined || !Array.isArray(value) || value.length === 0) return [];
    const [one, ...rest] = value as readonly Value[];
    const more = Array.isArray(one)
      ? [one[0] as Value, (one[1] as number) + 1]
      : (one as number) + 1;
    return [answering(calls, read, { value: [more, ...rest] })];
  },
};

function readsIn({ all }: Calls): Call[] {
  return all.filter((call) => call.invoke.f === 'read' && isOk(call));
}

/** What every read must show. */
interface Wanted {
  readonly total: number;
  readonly accounts: readonly (number | string)[];
}

/** By the header, or by the first read. */
function wantedBy({ total, accounts }: HistoryHeader, began: Balances): Wanted {
  return {
    total: typeof total === 'number' ? total : sumOf(began),
    accounts: Array.isArray(accounts) ? accounts.map(idOf) : [...began.keys()],
  };
}

function wrongIn(
  { header }: Calls,
  [first, read]: readonly [Call, Call],
  held: Balances,
  { total, accounts }: Wanted,
): Anomaly[] {
  const sum = sumOf(held);
  const at = (type: string, why: string, ...more: Call[]): Anomaly =>
    anomalyOf(type, `${said(read)} ${why}`, [...more, read], { total: sum });
  if (held.size !== accounts.length || accounts.some((account) => !held.has(account))) {
    const why = `shows the accounts ${[...held.keys()].join(', ')}, not ${accounts.join(', ')}.`;
    return [at('wrong-accounts', why, first)];
  }
  const found: Anomaly[] = [];
  if (sum !== total)
    found.push(at('wrong-total', `shows a total of ${sum} instead of ${total}.`, first));
  const negative = [...held].find(([, balance]) => balance < 0);
  if (negative !== undefined && header['negativeBalances'] !== true)
    found.push(at('negative-balance', `shows account ${negative[0]} with ${negative[1]}.`));
  return found;
}

function sumOf(balances: Balances): number {
  let sum = 0;
  for (const balance of balances.values()) sum += balance;
  return sum;
}

/** Balances by account; undefined: the call shows something else. */
function balancesOf(call: Call): Balances | undefined {
  const value = call.end?.value;
  if (!Array.isArray(value) || value.length === 0) return undefined;
  const list = value as readonly Value[];
  const pairs = list.map(
    (e, i) => (Array.isArray(e) && e.length === 2 ? e : [i, e]) as [Value, Value],
  );
  if (pairs.some(([, balance]) => !Number.isSafeInteger(balance))) return undefined;
  const balances = new Map(pairs.map(([account, balance]) => [idOf(account), balance as number]));
  return balances.size === pairs.length ? balances : undefined;
}
