/**
 * Decides which polls should have returned a message. A broker may withhold a message for any time, and an assigned
 * consumer starts at an offset that others have committed, so only the final polls must catch up. Those are marked as
 * final, or follow an assignment that seeks to the beginning, as in Jepsen and Maelstrom.
 */
import { firstWhere } from '../../base/first-where.ts';
import type { Value } from '../../base/operation.ts';
import { itemsOf } from '../../history/written.ts';
import { type Call, type Id, isFailed, isIndeterminate, isOk } from '../calls.ts';
import { hasPoll, logKey, polledLogs, seeksToBeginning } from './kafka-operations.ts';

interface Consumer {
  /** The logs of its last assignment, as they were written there. */
  readonly assigned: readonly Value[];
  readonly isRewound: boolean;
  /** The logs that its final polls returned. */
  readonly polled: Set<Id>;
  /** Its last final poll. */
  last?: Call;
}

export class FinalPolls {
  /** The polls that failed or are indeterminate, each with the index of the latest completion among them so far. */
  readonly #unsuccessful: { readonly call: number; readonly endIndex: number }[] = [];
  readonly #finals = new Set<Call>();
  /** The last empty poll of each log, by the key in an assignment and by the ID in a result. */
  readonly #assignedEnds = new Map<Value, Call>();
  readonly #polledEnds = new Map<Id, Call>();

  constructor(calls: readonly Call[]) {
    const current = new Map<Id, Consumer>();
    const consumers: Consumer[] = [];
    const start = (assigned: readonly Value[], isRewound: boolean): Consumer => {
      consumers.push({ assigned, isRewound, polled: new Set() });
      return consumers.at(-1) as Consumer;
    };
    for (const call of calls) {
      const { f, process, value } = call.invoke;
      if ((f === 'assign' || f === 'subscribe') && !isFailed(call)) {
        const isAssigned = f === 'assign' && isOk(call);
        current.set(process, start(isAssigned ? itemsOf(value) : [], seeksToBeginning(call)));
      } else if (hasPoll(call)) {
        this.#addPoll(
          current.getOrInsertComputed(process, () => start([], false)),
          call,
        );
        // The position of a consumer is unknown after an indeterminate poll.
        if (isIndeterminate(call)) current.delete(process);
      }
    }
    for (const consumer of consumers) this.#addEnd(consumer);
  }

  has(poll: Call): boolean {
    return this.#finals.has(poll);
  }

  /**
   * Returns whether an unsuccessful poll may have received a message, and committed its offset, before another poll
   * passed that offset.
   */
  mayBeConsumed(send: Call, passing: Call): boolean {
    const polls = this.#unsuccessful;
    const count = firstWhere(polls.length, (i) => (polls[i]?.call as number) > passing.ret);
    return (polls[count - 1]?.endIndex ?? -1) > send.invoke.index;
  }

  /** Returns a final poll that began after a send to the log, returned nothing, and was the last of its consumer. */
  findEnd(send: Call, log: Id): Call | undefined {
    if (this.#finals.size === 0) return undefined;
    // A consumer that was assigned the number 3 has not necessarily asked for the log "3".
    const [, key = null] =
      itemsOf(send.invoke.value)
        .map(itemsOf)
        .find(([f, each]) => f === 'send' && logKey(each) === log) ?? [];
    const ends = [this.#assignedEnds.get(key), this.#polledEnds.get(log)];
    return ends.find((end) => end !== undefined && send.ret < end.call);
  }

  #addPoll(consumer: Consumer, poll: Call): void {
    if (!isOk(poll)) {
      const endIndex = Math.max(
        poll.end?.index ?? Infinity,
        this.#unsuccessful.at(-1)?.endIndex ?? -1,
      );
      this.#unsuccessful.push({ call: poll.call, endIndex });
    }
    if (!consumer.isRewound && poll.invoke.final !== true) return;
    this.#finals.add(poll);
    consumer.last = poll;
    for (const [log] of polledLogs(poll)) consumer.polled.add(logKey(log));
  }

  #addEnd({ assigned, polled, last }: Consumer): void {
    if (last === undefined || !isEmptyPoll(last)) return;
    const keepLatest = <Key>(ends: Map<Key, Call>, log: Key): void => {
      if (last.call > (ends.get(log)?.call ?? -1)) ends.set(log, last);
    };
    const { key } = last.invoke;
    // A poll that names a log says nothing about the others.
    if (key !== undefined) return keepLatest(this.#polledEnds, logKey(key));
    for (const log of assigned) keepLatest(this.#assignedEnds, log);
    for (const log of polled) keepLatest(this.#polledEnds, log);
  }
}

/** Returns whether a poll succeeded without messages. One that completes as `[[:poll]]` has no result at all. */
export function isEmptyPoll(call: Call): boolean {
  const hasResult = itemsOf(itemsOf(call.end?.value)[0]).length > 1;
  const hasMessages = polledLogs(call).some(([, entries]) => itemsOf(entries).length > 0);
  return call.invoke.f === 'poll' && isOk(call) && hasResult && !hasMessages;
}
