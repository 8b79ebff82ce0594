/**
 * Graphile Worker documents that jobs run at least once, that the jobs of a named queue run in series, and that adding a
 * job with the key of a waiting one concatenates their payloads. Nothing is killed, because the jobs of a killed worker
 * stay locked for four hours.
 */
import { makeWorkerUtils } from 'graphile-worker';
import { Definite, defineTest, partition, pause } from 'hermes';
import pg from 'pg';

interface Run {
  readonly ids: number[];
  readonly began: number;
  readonly ended: number;
}

export default defineTest({
  compose: 'compose.yaml',
  address: 'postgres://postgres@db:5432',
  async connect({ url }) {
    const pgPool = new pg.Pool({
      connectionString: await url('postgres://postgres@db:5432'),
      max: 1,
    });
    pgPool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));
    return { pgPool, utilities: await makeWorkerUtils({ pgPool }) };
  },
  async setup({ client }) {
    await client.utilities.migrate();
    await client.pgPool.query(
      'CREATE TABLE runs (key text, ids int[], began timestamptz, ended timestamptz)',
    );
  },
  actions: {
    async add({ client, key, id }) {
      await client.utilities.addJob('record', [{ key, id }], { queueName: key });
    },
    async merge({ client, key, id }) {
      const job = await client.utilities.addJob('record', [{ key, id }], {
        queueName: key,
        jobKey: key,
      });
      // The documentation says that this can happen under contention.
      if (!job?.id) throw new Definite('not added');
    },
  },
  async observe({ client, key }): Promise<Run[]> {
    const query = `SELECT ids, extract(epoch FROM began)::float8 AS began, extract(epoch FROM ended)::float8 AS ended
      FROM runs WHERE key = $1 ORDER BY began`;
    return (await client.pgPool.query(query, [key])).rows;
  },
  always: {
    'the jobs of a queue do not overlap': ({ state }) =>
      state.every(({ began }, i) => began >= (state[i - 1]?.ended ?? 0)),
  },
  eventually: {
    'every accepted event is processed': ({ ok, state }) =>
      ok.every(({ id }) => state.some(({ ids }) => ids.includes(id))),
  },
  sometimes: {
    'payloads are merged': ({ state }) => state.some(({ ids }) => ids.length > 1),
  },
  faults: [pause('worker*', '3s'), partition('worker*', '3s'), pause('db', '500ms')],
});
