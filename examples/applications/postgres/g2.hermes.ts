/**
 * Tests for Adya's G2, an anti-dependency cycle. Two transactions each insert a row into a different table unless
 * either table has one, so in a serial order only the first inserts. ISOLATION selects the isolation level.
 */
import { Definite, defineTest } from 'hermes';
import pg from 'pg';

const ISOLATION = process.env['ISOLATION'] ?? 'SERIALIZABLE';
const SERIALIZATION_FAILURE = '40001';

async function insertUnlessPresent(client: pg.Client, table: string, key: string): Promise<void> {
  await client.query(`BEGIN ISOLATION LEVEL ${ISOLATION}`);
  const query = 'SELECT FROM a WHERE key = $1 UNION ALL SELECT FROM b WHERE key = $1';
  const { rows } = await client.query(query, [key]);
  if (rows.length > 0) throw new Definite('present');
  await client.query(`INSERT INTO ${table} VALUES ($1)`, [key]);
  await client.query('COMMIT');
}

export default defineTest({
  target: 'postgres',
  nodes: 1,
  opsPerKey: 2,
  async connect({ url }) {
    const client = new pg.Client({ connectionString: await url('postgres://postgres@n1') });
    await client.connect();
    return client;
  },
  setup: ({ client }) => client.query('CREATE TABLE a (key text); CREATE TABLE b (key text)'),
  actions: {
    async insert({ client, key, id }) {
      try {
        await insertUnlessPresent(client, id % 2 === 0 ? 'a' : 'b', key);
      } catch (error) {
        await client.query('ROLLBACK');
        const isAborted = error instanceof pg.DatabaseError && error.code === SERIALIZATION_FAILURE;
        throw isAborted ? new Definite('conflict') : error;
      }
    },
  },
  always: { 'at most one insert commits': ({ ok }) => ok.length <= 1 },
  sometimes: {
    'two inserts conflict': ({ failed }) => failed.some(({ error }) => error === 'conflict'),
  },
});
