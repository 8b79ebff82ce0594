/**
 * Jepsen's `bank` checker for transfers between accounts. Every read of all accounts must have the same total and no
 * negative balance. A read is a list of balances or of `[account, balance]` pairs.
 *
 * The header may specify `total`, `accounts` and `negativeBalances`. Otherwise, as in elle-cli, the total and accounts
 * are taken from the first read, and negative balances are forbidden. Some stores delete an empty account, so a read
 * may then omit accounts, and may add those that a transfer names. With `allowReadSkew`, only the final reads are
 * checked, because isolation levels such as read committed let other reads observe part of a transfer.
 */
import type { Value } from '../../base/operation.ts';
import type { HistoryHeader } from '../../history/event.ts';
import { given } from '../../base/given.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, valueId, isFailed, isOk, describeInvocation } from '../calls.ts';
import { type Decimals, describeAmounts } from '../decimals.ts';
import { listUnreadable, unreadableResult } from '../unreadable.ts';
import type { Anomaly } from '../verdict.ts';
import { findFinalReads } from './final-reads.ts';
import { Findings } from './findings.ts';
import {
  type Calls,
  type Property,
  countKeys,
  keyAnomaly,
  oncePerHistory,
  withResult,
} from './property.ts';
import { ValueIndex, hasDistinctKeys } from '../value-index.ts';

export const bank: Property = {
  name: 'bank',
  demands: 'every read of all accounts has the same total and no negative balance',
  requires:
    'It requires transfers, and reads of all accounts as a list of balances or of [account, balance] pairs.',

  findUnreadable: ({ all }) =>
    listUnreadable(all, (call) =>
      isSuccessfulRead(call) && !hasBalances(call)
        ? unreadableResult(call, 'did not return a numeric balance for every account')
        : undefined,
    ),

  check(calls) {
    const findings = new Findings(calls);
    const first = calls.all.find(isSuccessfulRead);
    const expected = first && expectedAccounts(calls, first);
    let reads = 0;
    let transfers = 0;
    calls.all.forEach((call) => {
      if (call.invoke.f === 'transfer' && !isFailed(call)) transfers++;
      if (expected === undefined || !isChecked(calls.header, call)) return;
      reads++;
      checkRead(call, expected, findings);
    });
    const { anomalies } = findings;
    const { incomplete } = findFinalReads(calls, isSuccessfulRead);
    const metrics = {
      ...(expected && { [hasTotal(calls.header) ? 'total' : 'assumedTotal']: expected.total }),
      [calls.header['allowReadSkew'] === true ? 'finalReads' : 'reads']: reads,
      transfers,
      wrongTotals: findings.count('wrong-total'),
      negative: findings.count('negative-balance'),
      wrongAccounts: findings.count('wrong-accounts'),
    };
    // Without any transfer, even a broken system would return equal reads.
    const observed = transfers === 0 && anomalies.length === 0 ? 0 : reads;
    const keys = Math.max(1, countKeys(calls));
    return { observed, keys, anomalies, figures: metrics, ...given({ inapplicable: incomplete }) };
  },

  verify({ calls, anomaly: { type }, first, last }) {
    if (!hasBalances(first) || !hasBalances(last))
      return 'the anomaly does not refer to a read of balances';
    const { total, accounts } = expectedAccounts(calls, first);
    const balances = new Map(
      entriesOf(last).map((entry, i) => [valueId(accountOf(entry, i)), balanceOf(entry)]),
    );
    switch (type) {
      case 'negative-balance':
        return [...balances.values()].some((b) => b < 0) ? undefined : 'no balance is negative';
      case 'wrong-total':
        return isSameAmount(totalBalance(last), total, calls) ? 'the total is correct' : undefined;
      default:
        return balances.size === accounts.length &&
          accounts.every((account) => balances.has(valueId(account)))
          ? 'the accounts are the same'
          : undefined;
    }
  },

  mutations(calls) {
    const reads = calls.all.filter((call) => isChecked(calls.header, call));
    const read = reads[1] ?? (hasTotal(calls.header) ? reads[0] : undefined);
    const value = read?.end?.value;
    if (read === undefined || !Array.isArray(value) || value.length === 0) return [];
    const [firstEntry, ...rest] = value as readonly Value[];
    const inflated = Array.isArray(firstEntry)
      ? [firstEntry[0] as Value, (firstEntry[1] as number) + 1]
      : (firstEntry as number) + 1;
    return [withResult(calls, read, { value: [inflated, ...rest] })];
  },
};

function hasTotal({ total }: HistoryHeader): boolean {
  return typeof total === 'number';
}

function isSuccessfulRead(call: Call): boolean {
  return call.invoke.f === 'read' && isOk(call);
}

function isChecked({ allowReadSkew }: HistoryHeader, call: Call): boolean {
  return isSuccessfulRead(call) && (allowReadSkew !== true || call.invoke.final === true);
}

/** The total and accounts that every read must have. */
interface ExpectedAccounts {
  readonly calls: Calls;
  readonly header: HistoryHeader;
  readonly firstRead: Call;
  readonly total: number;
  readonly accounts: readonly Value[];
  readonly index: ValueIndex;
  /** Returns whether an account may exist although `accounts` lacks it. */
  mayExist(account: Value): boolean;
}

/** Takes the expected total and accounts from the history's header, or else from the first read. */
function expectedAccounts(calls: Calls, firstRead: Call): ExpectedAccounts {
  const { header, all } = calls;
  const { total: stated, accounts: listed } = header;
  const total = typeof stated === 'number' ? stated : totalBalance(firstRead);
  const accounts = Array.isArray(listed)
    ? (listed as Value[])
    : entriesOf(firstRead)
        .map(accountOf)
        .filter((account) => account !== null);
  let named: ValueIndex | undefined;
  const mayExist = (account: Value): boolean =>
    (named ??= ValueIndex.of(all.flatMap(accountsOfTransfer))).has(account);
  return { calls, header, firstRead, total, accounts, index: ValueIndex.of(accounts), mayExist };
}

/** Returns the accounts of a transfer, which is either a map or a list that ends with the amount. */
function accountsOfTransfer({ invoke: { f, value } }: Call): readonly Value[] {
  if (f !== 'transfer') return [];
  const items = itemsOf(value);
  if (!items.every(isPair)) return items.slice(0, 2);
  return items.filter(([name]) => name !== 'amount').map(([, account]) => account);
}

/** Returns whether a read that lists other accounts than the first one may still be correct. */
function mayDiffer(read: Call, expected: ExpectedAccounts): boolean {
  const isKnown = (account: Value): boolean =>
    expected.index.has(account) || expected.mayExist(account);
  return (
    !Array.isArray(expected.header['accounts']) &&
    entriesOf(read).every((entry, i) => isPair(entry) && isKnown(accountOf(entry, i)))
  );
}

function isSameAmount(a: number, b: number, calls: Calls): boolean {
  return a === b || Math.abs(a - b) <= describeBalances(calls).tolerance;
}

/** A balance with more digits may have the rounding error of a binary sum, and so says nothing about the places of the amounts. */
const DOUBLE_DIGITS = 13;
const SINGLE_DIGITS = 6;

/** Integer balances with the right total never need this pass over the history. */
const describeBalances = oncePerHistory(({ header, all }): Decimals => {
  const amounts = new Set<number>(typeof header['total'] === 'number' ? [header['total']] : []);
  let magnitude = 0;
  let accounts = 0;
  for (const { invoke } of all)
    for (const each of invoke.f === 'transfer' ? itemsOf(invoke.value).flat() : [])
      if (typeof each === 'number') amounts.add(each);
  // If all amounts are integers, only the balances show the places.
  const digits = amounts.values().every(Number.isInteger) ? DOUBLE_DIGITS : SINGLE_DIGITS;
  for (const call of all) {
    const balances =
      isSuccessfulRead(call) && hasBalances(call) ? entriesOf(call).map(balanceOf) : [];
    for (const each of balances)
      if (!amounts.has(each) && Number(each.toPrecision(digits)) === each) amounts.add(each);
    magnitude = Math.max(
      magnitude,
      balances.reduce((sum, each) => sum + Math.abs(each), 0),
    );
    accounts = Math.max(accounts, balances.length);
  }
  return describeAmounts([...amounts], 2 * (all.length + accounts), magnitude);
});

function checkRead(read: Call, expected: ExpectedAccounts, findings: Findings): void {
  const entries = entriesOf(read);
  let known = 0;
  let sum = 0;
  let isOverdrawn = false;
  for (let i = 0; i < entries.length; i++) {
    const balance = balanceOf(entries[i] as Value);
    const account = accountOf(entries[i] as Value, i);
    // Reads usually list the accounts in the same order, and comparing a name is faster than hashing it.
    if (account === expected.accounts[i] || expected.index.has(account)) known++;
    sum += balance;
    isOverdrawn ||= balance < 0;
  }
  const differs = known !== expected.index.size || entries.length !== expected.accounts.length;
  if (differs && !mayDiffer(read, expected))
    return findings.add('wrong-accounts', read, () => wrongAccountsAnomaly(read, expected));
  if (!isSameAmount(sum, expected.total, expected.calls))
    findings.add('wrong-total', read, () => wrongTotalAnomaly(read, expected));
  if (isOverdrawn && expected.header['negativeBalances'] !== true)
    findings.add('negative-balance', read, () => negativeBalanceAnomaly(read));
}

function readAnomaly(type: string, read: Call, problem: string, ...earlier: Call[]): Anomaly {
  const why = `${describeInvocation(read)} returned ${problem}.`;
  return keyAnomaly(type, why, [...earlier, read], { total: totalBalance(read) });
}

function wrongAccountsAnomaly(read: Call, { accounts, firstRead }: ExpectedAccounts): Anomaly {
  const [found, expected] = [entriesOf(read).map(accountOf), accounts].map((list) =>
    list.map(valueId).join(', '),
  );
  return readAnomaly('wrong-accounts', read, `the accounts ${found}, not ${expected}`, firstRead);
}

function wrongTotalAnomaly(read: Call, { header, total, firstRead }: ExpectedAccounts): Anomaly {
  const problem = `a total of ${totalBalance(read)} instead of ${total}`;
  if (hasTotal(header)) return readAnomaly('wrong-total', read, problem);
  const source = `the total of the first ${describeInvocation(firstRead)}`;
  return readAnomaly('wrong-total', read, `${problem}, ${source}`, firstRead);
}

function negativeBalanceAnomaly(read: Call): Anomaly {
  const at = entriesOf(read).findIndex((entry) => balanceOf(entry) < 0);
  const entry = entriesOf(read)[at] as Value;
  const problem = `a balance of ${balanceOf(entry)} for account ${valueId(accountOf(entry, at))}`;
  return readAnomaly('negative-balance', read, problem);
}

function totalBalance(read: Call): number {
  const balances = entriesOf(read).map(balanceOf);
  const magnitude = balances.reduce((sum, balance) => sum + Math.abs(balance), 0);
  const { round } = describeAmounts(balances, balances.length, magnitude);
  return round(balances.reduce((sum, balance) => sum + balance, 0));
}

/** Returns whether the result of a read is a list of balances of distinct accounts. */
function hasBalances(read: Call): boolean {
  const entries = entriesOf(read);
  return entries.length > 0 && entries.every(hasBalance) && hasDistinctKeys(entries, accountOf);
}

function entriesOf({ end }: Call): readonly Value[] {
  return itemsOf(end?.value);
}

function isPair(entry: Value): entry is readonly [Value, Value] {
  return Array.isArray(entry) && entry.length === 2;
}

function accountOf(entry: Value, position: number): Value {
  return isPair(entry) ? entry[0] : position;
}

function balanceOf(entry: Value): number {
  return (isPair(entry) ? entry[1] : entry) as number;
}

function hasBalance(entry: Value): boolean {
  const balance = balanceOf(entry);
  return typeof balance === 'number' && Math.abs(balance) <= Number.MAX_SAFE_INTEGER;
}
