/**
 * Jepsen's bank workload. Each key is a bank whose clients transfer money between its accounts and read all balances.
 *
 * An account is a list of credits and debits, and its balance is their sum. A transfer is then a transaction of two
 * appends, which every target with `txn` supports. Accounts start at 0 and may be overdrawn.
 */
import type { Op, Outcome, Value } from '../src/base/operation.ts';
import { pickWeighted } from '../src/base/random.ts';
import type { Workload, WorkloadOptions } from '../src/runner/clients/workload.ts';
import { itemsOf } from '../src/history/written.ts';

const ACCOUNTS: readonly number[] = [0, 1, 2, 3, 4];
const MAX_AMOUNT = 99;

type Transfer = readonly [from: number, to: number, amount: number];

const bank: Workload<Pick<WorkloadOptions, 'mix'>> = {
  name: 'bank',
  about: 'transfers between accounts, and reads of all balances; checks that the total is constant',
  needs: ['txn'],
  checks: ['bank', 'stats'],
  header: { finalReads: true, total: 0, accounts: ACCOUNTS, negativeBalances: true },
  mix: { transfer: 50, read: 50 },
  init: ({ mix }) => ({ mix }),

  next({ mix }, { key, random }) {
    if (pickWeighted(random, mix, ['transfer', 'read']) === 'read')
      return { f: 'read', key, value: null };
    const accounts = random.shuffle([...ACCOUNTS]).slice(0, 2);
    return { f: 'transfer', key, value: [...accounts, 1 + random.below(MAX_AMOUNT)] };
  },

  adapter: () => ({
    request: (op) => ({ f: 'txn', key: op.key, value: toMicroOps(op) }),
    complete(op, outcome) {
      if (op.f === 'read') return completeRead(op, outcome);
      return outcome.type === 'ok' ? { type: 'ok', value: op.value } : outcome;
    },
  }),

  final: (_, keys) => keys.map((key) => ({ f: 'read', key, value: null, final: true })),
};

function toMicroOps({ f, key, value, final }: Op): Value {
  const accountKey = (account: number): number => key * ACCOUNTS.length + account;
  if (f === 'read') {
    // Final reads are checked even without snapshots. Reading twice reveals a transfer that commits in between.
    const accounts = final === true ? [...ACCOUNTS, ...ACCOUNTS] : ACCOUNTS;
    return accounts.map((account) => ['r', accountKey(account), null]);
  }
  const [from, to, amount] = value as Transfer;
  const debit = ['append', accountKey(from), -amount];
  const credit = ['append', accountKey(to), amount];
  // Transfers that lock their accounts in the same order cannot deadlock.
  return from < to ? [debit, credit] : [credit, debit];
}

function completeRead({ final }: Op, outcome: Outcome): Outcome {
  // A read has no effect, so it is never indeterminate.
  if (outcome.type !== 'ok') return { ...outcome, type: 'fail' };
  const lists = itemsOf(outcome.value).map((micro) => itemsOf(micro)[2] ?? []);
  const first = lists.slice(0, ACCOUNTS.length);
  const second = lists.slice(ACCOUNTS.length);
  if (final === true && JSON.stringify(first) !== JSON.stringify(second))
    return { type: 'fail', error: 'a transfer committed during the read' };
  return { type: 'ok', value: first.map(sumEntries) };
}

/** Returns null for a malformed account, which the checker reports as unreadable. */
function sumEntries(entries: Value): Value {
  if (!Array.isArray(entries) || !entries.every(Number.isSafeInteger)) return null;
  return (entries as readonly number[]).reduce((sum, entry) => sum + entry, 0);
}

export default bank;
