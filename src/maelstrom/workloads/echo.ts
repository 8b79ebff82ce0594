/** The simplest workload, in which a node returns the value that it was sent. */
import type { TestEvent } from '../history.ts';
import { anything } from '../../cluster/wire/node-protocol/schema.ts';
import { jsonKey } from '../../cluster/wire/node-protocol/json.ts';
import { formatValue } from '../../cluster/wire/node-protocol/message.ts';
import type { MaelstromWorkload } from './workload.ts';

const RESPONSE = { type: 'echo_ok', fields: { echo: anything } };

export const echo: MaelstromWorkload = {
  name: 'echo',
  summary: 'return the value that was sent',
  idempotent: new Set(),
  connect: (send) => ({
    invoke: async ({ value }) => (await send('echo', { echo: value }, RESPONSE))['echo'],
  }),
  requests: () => ({
    next: (random) => ({ f: 'echo', value: `Please echo ${random.below(128)}` }),
  }),
  check(history) {
    const wrong = history.flatMap((event) => {
      if (event.of === undefined || event.process === 'nemesis') return [];
      const invocation = history[event.of] as TestEvent;
      const isCorrect = event.type === 'ok' && jsonKey(event.value) === jsonKey(invocation.value);
      return isCorrect ? [] : [{ invocation, event }];
    });
    return {
      results: {
        'valid?': wrong.length === 0,
        errors: wrong.map(({ invocation, event }) => [
          'Expected a message with :echo',
          invocation.value,
          'But received',
          event.type === 'ok' ? event.value : null,
        ]),
      },
      problems: wrong.slice(0, 8).map(({ invocation, event }) => ({
        kind: 'echo',
        why:
          event.type === 'ok'
            ? `${event.node} was sent ${formatValue(invocation.value)} and echoed ${formatValue(event.value)}.`
            : `${event.node} did not return a valid response to ${formatValue(invocation.value)}: ${event.exception ?? String(event.error)}.`,
        operations: [invocation.index],
      })),
    };
  },
};
