// Usage: node payload.mjs URL
// The instance needs a public collection "posts" with drafts, a text field "title" and an array field.
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient, race } from './race.mjs';

const send = createClient('/api/posts');

// The update starts a little later, because it must write after the deletion does.
async function update({ doc }) {
  await sleep(20 * Math.random());
  await send('PATCH', `/${doc.id}`, { title: 'new' });
}

await race('A deleted document exists again.', {
  prepare: (title) => send('POST', '', { title, _status: 'published' }),
  calls: [({ doc }) => send('DELETE', `/${doc.id}`), update],
  async isAnomalous({ doc }) {
    const { totalDocs } = await send('GET', `?where[id][equals]=${doc.id}`);
    return totalDocs > 0;
  },
});
