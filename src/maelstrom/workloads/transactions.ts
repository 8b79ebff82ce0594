/** Transactions over several keys, judged by consistency models: `txn-list-append` and `txn-rw-register`. */
import { checkHistory } from '../../checkers/check.ts';
import { judgeModels } from '../../checkers/elle/models.ts';
import type { Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { TestEvent } from '../history.ts';
import { toValue } from '../judge/values.ts';
import { type Form, anything, listOf } from '../../harness/wire/node-protocol/form.ts';
import { jsonKey } from '../../harness/wire/node-protocol/json.ts';
import { shown } from '../../harness/wire/node-protocol/message.ts';
import { MalformedAnswer } from '../../harness/wire/node-protocol/errors.ts';
import { fromJson, keyword } from '../store/edn-text.ts';
import {
  type Judgement,
  type MaelstromWorkload,
  type Requests,
  type WorkloadOptions,
  keysInUse,
} from './workload.ts';

type MicroOperation = readonly [f: string, key: unknown, value: unknown];

function transactions(name: string, summary: string, write: 'append' | 'w'): MaelstromWorkload {
  const answer = { type: 'txn_ok', fields: { txn: listOf(stepForm(write)) } };
  return {
    name,
    summary,
    idempotent: new Set(),
    connect: (ask) => ({
      async invoke({ value }) {
        const { txn } = await ask('txn', { txn: value }, answer);
        const wrong = notTheSame(
          value as readonly MicroOperation[],
          (txn ?? []) as readonly MicroOperation[],
        );
        if (wrong !== undefined) throw new MalformedAnswer(wrong);
        return txn;
      },
    }),
    requests: (options) => txnRequests(options, write),
    judge: (history, options) => judge(history, options, write),
  };
}

export const txnListAppend = transactions(
  'txn-list-append',
  'transactions that read lists and append to them',
  'append',
);
export const txnRwRegister = transactions(
  'txn-rw-register',
  'transactions that read and write registers',
  'w',
);

function stepForm(write: string): Form {
  return (x) => {
    if (!Array.isArray(x) || x.length !== 3) return `is ${shown(x)}; expected [f, key, value]`;
    const [f, , value] = x as unknown[];
    if (f === write) return undefined;
    if (f !== 'r') return `is ${shown(x)}; expected "r" or "${write}" first`;
    return write === 'append' ? listOf(anything)(value) : undefined;
  };
}

/** The steps of an answer are those that were asked for, with what was read. */
function notTheSame(
  asked: readonly MicroOperation[],
  said: readonly MicroOperation[],
): string | undefined {
  const same =
    asked.length === said.length &&
    asked.every(([f, key, value], i) => {
      const [f2, key2, value2] = said[i] as MicroOperation;
      return (
        f === f2 &&
        jsonKey(key) === jsonKey(key2) &&
        (f === 'r' || jsonKey(value) === jsonKey(value2))
      );
    });
  return same
    ? undefined
    : `other steps than asked for: ${shown(asked)} was answered with ${shown(said)}`;
}

function txnRequests(options: WorkloadOptions, write: string): Requests {
  const draw = keysInUse(options);
  const step = (random: Random): MicroOperation => {
    const { key, nextValue } = draw(random);
    return random.chance(1, 2) ? ['r', key, null] : [write, key, nextValue()];
  };
  return {
    next(random) {
      const length = random.between(1, options.maxTxnLength);
      return { f: 'txn', value: Array.from({ length }, () => step(random)) };
    },
  };
}

/** What Elle does not look for: it is told, and changes no verdict. */
const OURS: ReadonlySet<string> = new Set(['garbage-read', 'no-serial-order']);

function judge(
  history: readonly TestEvent[],
  { consistencyModels }: WorkloadOptions,
  write: 'append' | 'w',
): Judgement {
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
  const anomalies = found.filter(({ type }) => !OURS.has(type));
  const beyond = found.filter(({ type }) => OURS.has(type));
  const valid = beyond.length > 0 && anomalies.length === 0 ? true : verdict.valid;
  const types = Object.keys(verdict.consistency?.found ?? {}).filter((type) => !OURS.has(type));
  const { not, alsoNot } = judgeModels(types);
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
      ...beyond.slice(0, 3).map(({ why }) => `${why} Maelstrom lets that pass.`),
    ],
    evidence: anomalies.map((anomaly) => ({ anomaly, events })),
  };
}
