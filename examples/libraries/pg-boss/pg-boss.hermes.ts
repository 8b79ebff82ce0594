/**
 * pg-boss documents that a transactional worker's writes commit with the completion of its job, and that the policy
 * `key_strict_fifo` runs the jobs of a key in the order of their creation.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { defineTest, kill, partition, pause } from 'hermes';
import { PgBoss } from 'pg-boss';

export default defineTest({
  compose: 'compose.yaml',
  address: 'postgres://postgres@db:5432',
  rate: 15,
  opsPerKey: 5,
  async connect({ url }) {
    const connectionString = await url('postgres://postgres@db:5432');
    const boss = new PgBoss({ connectionString, max: 1, supervise: false, schedule: false });
    return boss.on('error', () => {}).start();
  },
  async setup({ client }) {
    await client.getDb().executeSql('CREATE TABLE effects (position serial, key text, id int)');
    while ((await client.getQueue('effects')) === null) await sleep(100);
  },
  actions: {
    send: ({ client, key, id }) => client.send('effects', { key, id }, { singletonKey: key }),
  },
  async observe({ client, key }): Promise<number[]> {
    const query = 'SELECT id FROM effects WHERE key = $1 ORDER BY position';
    return (await client.getDb().executeSql(query, [key])).rows.map(({ id }) => id);
  },
  always: {
    'no job takes effect twice': ({ state }) => new Set(state).size === state.length,
    'a job takes effect after those that were accepted before it was sent': ({ ok, state }) =>
      ok.every(
        ({ id, startMs }) =>
          !state.includes(id) ||
          ok.every(
            (other) =>
              other.endMs >= startMs || state.slice(0, state.indexOf(id)).includes(other.id),
          ),
      ),
  },
  eventually: {
    'every accepted job takes effect': ({ ok, state }) => ok.every(({ id }) => state.includes(id)),
  },
  faults: [
    pause('worker*', '4s'),
    partition('worker*', '4s'),
    kill('worker*', '1s'),
    pause('db', '3s'),
    kill('db', '1s'),
  ],
});
