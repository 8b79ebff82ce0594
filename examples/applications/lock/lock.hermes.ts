/** Clients increment counters through two instances. The test reads them through an unmodified `ioredis` client. */
import { defineTest } from 'hermes';
import { Redis } from 'ioredis';

export default defineTest({
  compose: 'compose.yaml',
  address: 'http://app*:8080',
  connect: async ({ url }) => new Redis(await url('redis://redis:6379')),
  actions: {
    increment: ({ http, key }) => http.post(`/counters/${key}`),
  },
  observe: async ({ client, key }) => Number(await client.get(key)),
  // An increment that timed out may or may not have been applied, so the counter has two bounds.
  always: {
    'no increment is lost': ({ ok, state }) => state >= ok.length,
    'no increment is applied twice': ({ ok, indeterminate, state }) =>
      state <= ok.length + indeterminate.length,
  },
});
