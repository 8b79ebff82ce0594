/**
 * Jepsen's queue workload. Clients enqueue unique elements and dequeue them in any order, and drain the queue at the
 * end. The drain is a series of final dequeues, so that a failure does not discard the elements drained before it.
 */
import { pickWeighted } from '../src/base/random.ts';
import type { Workload } from '../src/runner/clients/workload.ts';
import { initMessages, type MessagesState, pad, unpad } from './messages.ts';

/** There is only one queue, because a broker has to declare each queue before the run. */
const KEY = 0;

const queue: Workload<MessagesState> = {
  name: 'queue',
  about: 'enqueues, dequeues and a final drain; checks that every element is delivered',
  needs: ['enqueue', 'dequeue'],
  opaqueValues: true,
  checks: ['total-queue', 'stats'],
  header: { finalReads: true, allowDuplicates: true, lossyDequeues: true },
  // Enqueues outnumber dequeues, so that the queue holds elements when a fault starts.
  mix: { enqueue: 60, dequeue: 40 },
  init: initMessages,

  next: (state, { random }) =>
    pickWeighted(random, state.mix, ['enqueue', 'dequeue']) === 'enqueue'
      ? { f: 'enqueue', key: KEY, value: ++state.sent }
      : { f: 'dequeue', key: KEY, value: null },

  adapter: ({ valueBytes }) => ({
    request: (op) => (op.f === 'enqueue' ? { ...op, value: pad(op.value, valueBytes) } : op),
    complete({ f, value }, outcome) {
      if (outcome.type !== 'ok') return outcome;
      const element = f === 'enqueue' ? value : (outcome.result ?? outcome.value);
      return { type: 'ok', value: unpad(element, valueBytes) };
    },
  }),

  final: () => [{ f: 'dequeue', key: KEY, value: null, final: true }],
  hasMore: (element) => element !== null,
};

export default queue;
