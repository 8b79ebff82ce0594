import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { History, HistoryEvent } from '../../history/event.ts';
import { type Call, isFailed, isOk } from '../calls.ts';
import { LOG_ANOMALIES } from './kafka-findings.ts';
import { kafka } from './kafka.ts';
import {
  type PlannedOperation,
  compareWithReference,
  hasCycle,
  simulate,
} from './simulated-history.case.ts';

type Entry = readonly [offset: number, message: number];

/** A broker with two logs that occasionally misbehaves in every way that the checker can detect. */
class FaultyBroker {
  readonly logs: Entry[][] = [[], []];
  readonly #positions = new Map<string, number>();
  readonly #r: Random;
  #messages = 0;

  constructor(r: Random) {
    this.#r = r;
  }

  plan(process: number): PlannedOperation {
    const r = this.#r;
    if (r.chance(1, 8)) {
      const kept = r.below(2);
      const complete: PlannedOperation['complete'] = () => {
        this.#positions.delete(`${process} ${1 - kept}`);
        return ['ok', [kept]];
      };
      return { f: r.chance(1, 6) ? 'subscribe' : 'assign', value: [kept], complete };
    }
    const sends = Array.from(
      { length: r.below(3) },
      () => ['send', r.below(2), this.#messages++] as const,
    );
    // A broken broker makes a message visible as soon as its transaction begins.
    const early = r.chance(1, 8) ? sends.map((send) => this.#append(send, true)) : undefined;
    return {
      f: 'txn',
      value: [['poll'], ...sends],
      complete: () => {
        const type = r.pick(['ok', 'ok', 'ok', 'ok', 'ok', 'info', 'fail'] as const);
        const polled = [0, 1].map((key) => [
          key,
          this.#poll(`${process} ${key}`, key, type === 'ok'),
        ]);
        const commits = type === 'ok' || (type === 'info' && r.chance(1, 2));
        return [
          type,
          [['poll', polled], ...(early ?? sends.map((send) => this.#append(send, commits)))],
        ];
      },
    };
  }

  #isFaulty(): boolean {
    return this.#r.chance(1, 90);
  }

  #append([f, key, message]: readonly ['send', number, number], commits: boolean): Value {
    const log = this.logs[key] as Entry[];
    const offset =
      (log.at(-1)?.[0] ?? 0) + (this.#isFaulty() ? -this.#r.below(2) : this.#r.between(1, 2));
    if (commits !== this.#isFaulty()) log.push([offset, message]);
    if (this.#isFaulty()) log.push([offset + 1, message + this.#r.below(3)]);
    return [f, key, [offset, message]];
  }

  #poll(consumer: string, key: number, advances: boolean): Entry[] {
    const log = this.logs[key] as Entry[];
    const from =
      (this.#positions.get(consumer) ?? 0) + (this.#isFaulty() ? this.#r.pick([-1, 1]) : 0);
    if (advances) this.#positions.set(consumer, log.length);
    return log.slice(Math.max(0, from)).filter(() => !this.#isFaulty());
  }
}

function generate(r: Random): History {
  const broker = new FaultyBroker(r);
  const history = simulate(r, 8, (process) => broker.plan(process));
  const final = [
    [['poll']],
    [['poll', [...broker.logs.entries()]]],
    [['poll']],
    [['poll', []]],
  ].map((value, i): HistoryEvent => {
    const index = history.events.length + i;
    const type = i % 2 === 0 ? 'invoke' : 'ok';
    return { index, time: index, process: 99, type, f: 'poll', value, final: true };
  });
  return { ...history, events: [...history.events, ...final] };
}

interface Seen {
  readonly call: Call;
  readonly key: number;
  readonly offset: number;
  readonly message: number;
}

function recordsOf(all: readonly Call[], wanted: 'send' | 'poll'): Seen[] {
  return all.flatMap((call) => {
    const micros = (call.end?.value ?? []) as unknown as [string, unknown, Entry][];
    return micros.flatMap((micro) => {
      if (micro[0] !== wanted) return [];
      const byKey = (wanted === 'send' ? [[micro[1], [micro[2]]]] : micro[1]) as [
        number,
        Entry[],
      ][];
      return byKey.flatMap(([key, entries]) =>
        entries.map(([offset, message]) => ({ call, key, offset, message })),
      );
    });
  });
}

/** Applies the definitions to all pairs of records. */
function isWrong(all: readonly Call[]): boolean {
  const sent = recordsOf(all, 'send');
  const polled = recordsOf(all, 'poll');
  const same = (a: Seen, b: Seen): boolean => a.key === b.key && a.message === b.message;
  const delivered = polled.filter(({ call }) => isOk(call));
  const isDelivered = (send: Seen): boolean => delivered.some((poll) => same(poll, send));
  const committed = sent.filter(
    ({ call }) =>
      isOk(call) || (!isFailed(call) && sent.some((s) => s.call === call && isDelivered(s))),
  );
  const log = [...committed, ...polled];
  const predecessor = (
    list: readonly Seen[],
    record: Seen,
    advances: (call: Call) => boolean,
  ): Seen | undefined => {
    const { call, key } = record;
    const own = (other: Call): boolean => other.invoke.process === call.invoke.process;
    const unassigned = all.findLast(
      (c) =>
        own(c) &&
        c.call < call.call &&
        /assign|subscribe/.test(c.invoke.f) &&
        (c.invoke.value as number[])[0] !== key,
    );
    return list
      .slice(0, list.indexOf(record))
      .findLast(
        (r) =>
          r.key === key &&
          own(r.call) &&
          r.call.call > (unassigned?.call ?? -1) &&
          (r.call === call || advances(r.call)),
      );
  };
  const subscribes = all.some(({ invoke }) => invoke.f === 'subscribe');
  const isOutOfOrder = (poll: Seen): boolean => {
    const before = predecessor(polled, poll, isOk);
    if (before === undefined || (subscribes && before.call !== poll.call)) return false;
    return (
      poll.offset <= before.offset ||
      log.some(
        ({ key, offset }) => key === poll.key && before.offset < offset && offset < poll.offset,
      )
    );
  };
  const live = sent.filter(({ call }) => !isFailed(call));
  const goesBackwards = (send: Seen): boolean => {
    const before = predecessor(live, send, () => true);
    return (
      before !== undefined &&
      send.offset <= before.offset &&
      [before, send].every((each) => log.some((r) => same(r, each)))
    );
  };
  const feeds = (a: Call, b: Call): boolean =>
    sent.some((s) => s.call === a && polled.some((p) => p.call === b && same(s, p)));
  return (
    log.some((a) => log.some((b) => a.key === b.key && (a.offset === b.offset) !== same(a, b))) ||
    delivered.some((poll) => !live.some((send) => same(send, poll))) ||
    committed.some(
      (send) =>
        !isDelivered(send) &&
        (isOk(send.call) || delivered.some((p) => p.key === send.key && p.offset >= send.offset)),
    ) ||
    live.some(goesBackwards) ||
    polled.some(isOutOfOrder) ||
    all.some((call) => feeds(call, call)) ||
    hasCycle(
      all.filter((call) => !isFailed(call)),
      feeds,
    )
  );
}

test('agrees with the reference implementation', () => {
  const found = compareWithReference(kafka, generate, isWrong, cases(1500, 1500));
  expect(found).toEqual(new Set(LOG_ANOMALIES));
});
