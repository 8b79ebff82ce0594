/**
 * BullMQ documents that jobs run at least once, that a flow is added atomically, and that a parent runs only after all of
 * its children have completed. Redis syncs every write, so it may be killed too.
 */
import { FlowProducer } from 'bullmq';
import { defineTest, kill, partition, pause } from 'hermes';
import { Redis } from 'ioredis';

const CHILDREN = 2;
const opts = { attempts: 1000 };

export default defineTest({
  compose: 'compose.yaml',
  address: 'redis://redis:6379',
  rate: 15,
  async connect({ url }) {
    const connection = new Redis(await url('redis://redis:6379'));
    return { connection, flows: new FlowProducer({ connection }) };
  },
  actions: {
    async add({ client, key, id }) {
      const children = Array.from({ length: CHILDREN }, () => ({
        name: 'child',
        queueName: 'flows',
        opts,
      }));
      await client.flows.add({
        name: 'parent',
        queueName: 'flows',
        data: { key, id },
        opts,
        children,
      });
    },
  },
  async observe({ client, key }): Promise<{ id: number; children: number }[]> {
    return (await client.connection.lrange(key, 0, -1)).map((text) => JSON.parse(text));
  },
  always: {
    'a parent runs after all of its children': ({ state }) =>
      state.every(({ children }) => children >= CHILDREN),
  },
  eventually: {
    'every accepted parent runs': ({ ok, state }) =>
      ok.every(({ id }) => state.some((run) => run.id === id)),
  },
  faults: [
    pause('worker*', '3s'),
    partition('worker*', '3s'),
    kill('worker*', '1s'),
    pause('redis', '3s'),
    kill('redis', '1s'),
  ],
});
