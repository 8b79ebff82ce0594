/**
 * Jepsen's Kafka workload without transactions. Each key is a log to which clients send unique messages, and which each
 * client polls from where it left off. At the end, a new client on every node reads each log from its beginning.
 */
import type { Op, Value } from '../src/base/operation.ts';
import { pickWeighted } from '../src/base/random.ts';
import type { Adapter } from '../src/runner/clients/adapter.ts';
import type { Workload, WorkloadOptions } from '../src/runner/clients/workload.ts';
import { itemsOf } from '../src/history/written.ts';
import { initMessages, type MessagesState, pad, unpad } from './messages.ts';

const log: Workload<MessagesState> = {
  name: 'log',
  about: 'sends to logs and polls of them, as in Kafka; checks for lost and reordered messages',
  needs: ['send', 'poll'],
  opaqueValues: true,
  checks: ['kafka', 'stats'],
  header: { finalReads: true },
  mix: { send: 60, poll: 40 },
  init: initMessages,

  next: (state, { key, random }) =>
    pickWeighted(random, state.mix, ['send', 'poll']) === 'send'
      ? { f: 'send', key, value: [['send', key, ++state.sent]] }
      : poll(key),

  adapter: createAdapter,
  final: (_, keys) => keys.map((key) => ({ ...poll(key), final: true })),
  hasMore: (value) => itemsOf(firstMicroOp(value)[1]).length > 0,
};

function poll(key: number): Op {
  return { f: 'poll', key, value: [['poll']] };
}

function firstMicroOp(value: Value): readonly Value[] {
  return itemsOf(itemsOf(value)[0]);
}

/**
 * The adapter keeps the consumer's positions. They must survive a reconnect, and they cannot be part of the operations,
 * because the offsets change when a run is shrunk.
 */
function createAdapter({ valueBytes }: WorkloadOptions): Adapter {
  const positions = new Map<number, number>();
  const sentMessage = ({ value }: Op): Value => firstMicroOp(value)[2] ?? null;

  function completePoll(key: number, response: Value): Value {
    // The checker reports a malformed response as unreadable.
    if (!Array.isArray(response)) return [['poll', 'malformed']];
    const entries = itemsOf(response).map((entry) =>
      itemsOf(entry).map((part, i) => (i === 1 ? unpad(part, valueBytes) : part)),
    );
    const offset = entries.at(-1)?.[0];
    if (typeof offset === 'number') positions.set(key, offset + 1);
    return [['poll', entries.length === 0 ? [] : [[key, entries]]]];
  }

  return {
    request: (op) => ({
      ...op,
      value: op.f === 'send' ? pad(sentMessage(op), valueBytes) : (positions.get(op.key) ?? 0),
    }),
    complete(op, outcome) {
      // A poll has no effect, so it is never indeterminate.
      if (outcome.type !== 'ok') return op.f === 'poll' ? { ...outcome, type: 'fail' } : outcome;
      const response = outcome.result ?? null;
      if (op.f === 'poll') return { type: 'ok', value: completePoll(op.key, response) };
      return { type: 'ok', value: [['send', op.key, [response, sentMessage(op)]]] };
    },
  };
}

export default log;
