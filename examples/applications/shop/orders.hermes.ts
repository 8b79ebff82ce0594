/** Clients repeat an order with one idempotency key. The test reads the table through an unmodified `pg` pool. */
import { defineTest } from 'hermes';
import pg from 'pg';

export default defineTest({
  compose: 'compose.yaml',
  address: 'http://api*:8080',
  connect: async ({ url }) =>
    new pg.Pool({ connectionString: await url('postgres://postgres@db:5432') }),
  actions: {
    async order({ http, key }) {
      const order = await http.post('/orders', { total: 30 }, { 'Idempotency-Key': key });
      return order.id;
    },
  },
  async observe({ client, key }) {
    const query = 'SELECT id FROM orders WHERE idempotency_key = $1 ORDER BY id';
    const { rows } = await client.query<{ id: number }>(query, [key]);
    return rows.map(({ id }) => id);
  },
  always: {
    'a key has at most one order': ({ state }) => state.length <= 1,
    'every confirmed order is stored': ({ ok, state }) =>
      ok.every(({ result }) => state.includes(result)),
  },
});
