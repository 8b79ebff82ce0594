// Usage: TOKEN=... node directus.mjs URL
// The token must be an administrator's, because the script creates a collection.
import { createClient, createName, race } from './race.mjs';

const send = createClient('', { authorization: `Bearer ${process.env.TOKEN}` });
const collection = createName().replace('-', '_');
await send('POST', '/collections', {
  collection,
  schema: {},
  meta: { versioning: true },
  fields: [
    { field: 'id', type: 'string', schema: { is_primary_key: true } },
    { field: 'title', type: 'string', schema: {} },
    { field: 'summary', type: 'string', schema: {} },
  ],
});

await race('One of two saves of different fields is lost.', {
  async prepare(item) {
    await send('POST', `/items/${collection}`, { id: item });
    const { data } = await send('POST', '/versions', { key: 'review', collection, item });
    return `/versions/${data.id}`;
  },
  calls: [
    (version) => send('POST', `${version}/save`, { title: 'new' }),
    (version) => send('POST', `${version}/save`, { summary: 'new' }),
  ],
  async isAnomalous(version) {
    const { data } = await send('GET', version);
    return data.delta.title !== 'new' || data.delta.summary !== 'new';
  },
});
