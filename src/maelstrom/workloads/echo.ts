/** The simplest workload, in which a node returns the value that it was sent. */
import type { TestEvent } from '../history.ts';
import { anything } from '../../harness/wire/node-protocol/form.ts';
import { jsonKey } from '../../harness/wire/node-protocol/json.ts';
import { shown } from '../../harness/wire/node-protocol/message.ts';
import type { MaelstromWorkload } from './workload.ts';

const ANSWER = { type: 'echo_ok', fields: { echo: anything } };

export const echo: MaelstromWorkload = {
  name: 'echo',
  summary: 'return the value that was sent',
  idempotent: new Set(),
  connect: (ask) => ({
    invoke: async ({ value }) => (await ask('echo', { echo: value }, ANSWER))['echo'],
  }),
  requests: () => ({
    next: (random) => ({ f: 'echo', value: `Please echo ${random.below(128)}` }),
  }),
  judge(history) {
    const wrong = history.flatMap((event) => {
      if (event.of === undefined || event.process === 'nemesis') return [];
      const asked = history[event.of] as TestEvent;
      const right = event.type === 'ok' && jsonKey(event.value) === jsonKey(asked.value);
      return right ? [] : [{ asked, event }];
    });
    return {
      results: {
        'valid?': wrong.length === 0,
        errors: wrong.map(({ asked, event }) => [
          'Expected a message with :echo',
          asked.value,
          'But received',
          event.type === 'ok' ? event.value : null,
        ]),
      },
      problems: wrong.slice(0, 8).map(({ asked, event }) => ({
        kind: 'echo',
        why:
          event.type === 'ok'
            ? `${event.node} was sent ${shown(asked.value)} and echoed ${shown(event.value)}.`
            : `${event.node} did not return a valid response to ${shown(asked.value)}: ${event.exception ?? String(event.error)}.`,
        operations: [asked.index],
      })),
    };
  },
};
