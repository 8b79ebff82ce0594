/** The `txn-list-append` and `txn-rw-register` workloads: multi-key transactions checked against consistency models. */
import { checkHistory } from '../../checkers/check.ts';
import { LEVELS, violationOf } from '../../checkers/elle/levels.ts';
import { summarizeRefuted } from '../../checkers/elle/models.ts';
import type { Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { TestEvent } from '../history.ts';
import { toValue } from '../checkers/values.ts';
import { fromJson, keyword } from '../../history/formats/write-edn.ts';
import type { WorkloadResult } from '../checkers/workload-result.ts';
import {
  type MaelstromWorkload,
  type Requests,
  type WorkloadOptions,
  keyGenerator,
} from './workload.ts';
import {
  type MicroOperation,
  requestTransaction,
} from '../../cluster/wire/node-protocol/requests.ts';

function transactions(name: string, summary: string, write: 'append' | 'w'): MaelstromWorkload {
  return {
    name,
    summary,
    idempotent: new Set(),
    connect: (send) => ({
      invoke: ({ value }) => requestTransaction(send, value as readonly MicroOperation[], write),
    }),
    requests: (options) => txnRequests(options, write),
    check: (history, options) => checkTransactions(history, options, write),
  };
}

export const txnListAppend = transactions(
  'txn-list-append',
  'transactions that read and append to lists',
  'append',
);
export const txnRwRegister = transactions(
  'txn-rw-register',
  'transactions that read and write registers',
  'w',
);

function txnRequests(options: WorkloadOptions, write: string): Requests {
  const pickKey = keyGenerator(options);
  const step = (random: Random): MicroOperation => {
    const { key, nextValue } = pickKey(random);
    return random.chance(1, 2) ? ['r', key, null] : [write, key, nextValue()];
  };
  return {
    next(random) {
      const length = random.between(1, options.maxTxnLength);
      return { f: 'txn', value: Array.from({ length }, () => step(random)) };
    },
  };
}

/** The anomalies that Jepsen's Elle does not detect. They are reported but do not affect the verdict. */
const EXTRA_ANOMALIES: ReadonlySet<string> = new Set(['garbage-read', ...LEVELS.map(violationOf)]);

function checkTransactions(
  history: readonly TestEvent[],
  { consistencyModels }: WorkloadOptions,
  write: 'append' | 'w',
): WorkloadResult {
  const model = write === 'append' ? 'list-append' : 'rw-register';
  const events = history.flatMap((event) => {
    if (event.process === 'nemesis') return [];
    const { index, process, type, f, time } = event;
    return [{ index, process, type, f, value: toValue(event.value), time }];
  });
  const verdict = checkHistory(
    { header: { hermes: 1, model }, events, nemesis: [] },
    {
      checkers: ['elle'],
      consistencyModels,
      ...(write === 'w' && { keyAssumptions: ['wfr-keys'] }),
    },
  );
  const found = verdict.valid === false ? verdict.anomalies : [];
  const anomalies = found.filter(({ type }) => !EXTRA_ANOMALIES.has(type));
  const extra = found.filter(({ type }) => EXTRA_ANOMALIES.has(type));
  const valid = extra.length > 0 && anomalies.length === 0 ? true : verdict.valid;
  const types = Object.keys(verdict.consistency?.found ?? {}).filter(
    (type) => !EXTRA_ANOMALIES.has(type),
  );
  const { not, alsoNot } = summarizeRefuted(types);
  const byType = new Map<string, Value[]>();
  for (const { type, operations } of anomalies)
    byType.set(type, [...(byType.get(type) ?? []), [...operations]]);
  const names = (list: readonly string[] = []): Set<unknown> => new Set(list.map(keyword));
  return {
    results: {
      'valid?': valid,
      ...(anomalies.length > 0 && {
        'anomaly-types': [...byType.keys()].map(keyword),
        anomalies: Object.fromEntries(byType),
      }),
      ...(verdict.valid === 'unknown' && { error: fromJson(verdict.why) }),
      not: names(not),
      'also-not': names(alsoNot),
    },
    problems: anomalies
      .slice(0, 8)
      .map(({ type, why, operations }) => ({ kind: type, why: `${type}: ${why}`, operations })),
    remarks: [
      ...(verdict.valid === 'unknown' ? [verdict.why] : []),
      ...extra.slice(0, 3).map(({ why }) => `${why} Maelstrom does not treat this as an error.`),
    ],
    evidence: anomalies.map((anomaly) => ({ anomaly, events })),
  };
}
