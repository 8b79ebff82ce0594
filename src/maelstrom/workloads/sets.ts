/** The `broadcast` and `g-set` workloads, in which every node must eventually have every element. */
import { checkSet } from '../checkers/set-full.ts';
import { anything, listOf } from '../../cluster/wire/node-protocol/schema.ts';
import type { Invocation } from '../history.ts';
import { type MaelstromWorkload, type Requests, addAndReadClient, mix } from './workload.ts';

const READ: Invocation = { f: 'read', value: null };

/** Generates an even mix of reads and adds of 0, 1, 2, … */
function adds(f: string): Requests {
  let next = 0;
  return {
    next: (random) =>
      mix(
        random,
        () => ({ f, value: next++ }),
        () => READ,
      ),
  };
}

/** Generates one final read per client, to run after the network has healed. */
export function finalRead(): { next(requester: { client: number }): Invocation | undefined } {
  const done = new Set<number>();
  return {
    next({ client }) {
      if (done.has(client)) return undefined;
      done.add(client);
      return { ...READ, final: true };
    },
  };
}

export const broadcast: MaelstromWorkload = {
  name: 'broadcast',
  summary: 'deliver every message to all nodes',
  idempotent: new Set(['read']),
  connect: (send, _, { topology }) => ({
    ...addAndReadClient(send, 'message', ['messages', listOf(anything)]),
    setup: async () => {
      await send('topology', { topology }, { type: 'topology_ok' });
    },
  }),
  requests: () => adds('broadcast'),
  final: finalRead,
  check: (history) => checkSet(history, 'broadcast', 'message'),
};

export const gSet: MaelstromWorkload = {
  name: 'g-set',
  summary: 'a grow-only set',
  idempotent: new Set(),
  allErrorsIndeterminate: true,
  connect: (send) => addAndReadClient(send, 'element', ['value', listOf(anything)]),
  requests: () => adds('add'),
  final: finalRead,
  check: (history) => checkSet(history, 'add', 'element'),
};
