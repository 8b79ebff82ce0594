/** The `lin-kv` workload: independent linearizable registers with read, write and compare-and-set. */
import { checkHistory } from '../../checkers/check.ts';
import type { Verdict } from '../../checkers/verdict.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { TestEvent } from '../history.ts';
import { toValue } from '../checkers/values.ts';
import type { WorkloadResult } from '../checkers/workload-result.ts';
import type { MaelstromWorkload, Requests, WorkloadOptions } from './workload.ts';
import { requestRegister } from '../../cluster/wire/node-protocol/requests.ts';

/** After this many processes have used a key, the clients move on to a new key, which keeps the check tractable. */
const PROCESSES_PER_KEY = 20;
const VALUES = 5;

export const linKv: MaelstromWorkload = {
  name: 'lin-kv',
  summary: 'registers: read, write, compare-and-set',
  idempotent: new Set(['read']),
  connect: (send, _, { latencyMs }) => ({
    async invoke({ f, value }) {
      const [key, argument] = value as readonly [unknown, unknown];
      return [key, await requestRegister(send, [f, key, argument], Math.max(10 * latencyMs, 1000))];
    },
  }),
  requests,
  check: checkRegisters,
};

/** Generates requests. Each key is shared by a group of clients with one reader and one writer per node. */
function requests({ nodes }: WorkloadOptions): Requests {
  const size = 2 * nodes.length;
  const maxProcesses = Math.max(PROCESSES_PER_KEY, 2 * size);
  const groups = new Map<number, { key: number; processes: Set<number> }>();
  let keys = 0;
  return {
    next(random, { client, process }) {
      const group = Math.floor(client / size);
      let current = groups.get(group);
      if (
        current === undefined ||
        (!current.processes.has(process) && current.processes.size === maxProcesses)
      )
        groups.set(group, (current = { key: keys++, processes: new Set() }));
      current.processes.add(process);
      const { key } = current;
      if (client % size < nodes.length) return { f: 'read', value: [key, null] };
      if (random.below(3) === 0) return { f: 'write', value: [key, random.below(VALUES)] };
      return { f: 'cas', value: [key, [random.below(VALUES), random.below(VALUES)]] };
    },
  };
}

function checkRegisters(history: readonly TestEvent[]): WorkloadResult {
  const byKey = new Map<number, HistoryEvent[]>();
  for (const event of history) {
    if (event.process === 'nemesis') continue;
    const [key, value] = event.value as readonly [number, unknown];
    const { index, process, type, f, time } = event;
    const historyEvent = { index, process, type, f, key, value: toValue(value), time };
    byKey.getOrInsertComputed(key, () => []).push(historyEvent);
  }
  const verdicts = [...byKey].map(([key, events]) => {
    const keyHistory = {
      header: { hermes: 1 as const, model: 'cas-register' },
      events,
      nemesis: [],
    };
    return {
      key,
      events,
      verdict: checkHistory(keyHistory, { checkers: ['linearizable'], nilRead: 'unset' }),
    };
  });
  const invalid = verdicts.filter(({ verdict }) => verdict.valid === false);
  const undecided = verdicts.filter(({ verdict }) => verdict.valid === 'unknown');
  // A key without observations is trivially linearizable, but a pass needs at least one key that was observed.
  const isInconclusive =
    undecided.length === verdicts.length ||
    undecided.some(({ verdict }) => !hasNoObservations(verdict));
  return {
    results: {
      'valid?': invalid.length > 0 ? false : isInconclusive ? 'unknown' : true,
      results: new Map(
        verdicts.map(({ key, verdict }) => {
          const valid = hasNoObservations(verdict) && !isInconclusive ? true : verdict.valid;
          return [
            key,
            { linearizable: { 'valid?': valid, algorithm: verdict.checker }, 'valid?': valid },
          ];
        }),
      ),
      failures: invalid.map(({ key }) => key),
    },
    problems: verdicts.flatMap(({ key, verdict }) =>
      verdict.valid !== false
        ? []
        : verdict.anomalies.slice(0, 1).map(({ why, operations }) => ({
            kind: 'not-linearizable',
            why: `Key ${key} is not linearizable. ${why}`,
            operations,
            about: (body: object) => 'key' in body && body.key === key,
          })),
    ),
    evidence: invalid.flatMap(({ events, verdict }) =>
      verdict.valid === false ? verdict.anomalies.map((anomaly) => ({ anomaly, events })) : [],
    ),
    remarks: undecided.map(({ key, verdict }) =>
      verdict.valid === 'unknown' ? `Key ${key}: ${verdict.why}` : '',
    ),
  };
}

function hasNoObservations(verdict: Verdict): boolean {
  return verdict.valid === 'unknown' && verdict.reason === 'nothing-to-check';
}
