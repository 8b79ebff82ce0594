// Usage: node unleash.mjs URL
// The instance must have the authentication type "none".
import { createClient, race } from './race.mjs';

const send = createClient('/api/admin/projects/default/features');
const replace = (flag, path, value) =>
  send('PATCH', `/${flag.name}`, [{ op: 'replace', path, value }]);

await race('One of two patches of different fields is lost.', {
  prepare: (name) => send('POST', '', { name }),
  calls: [(flag) => replace(flag, '/description', 'new'), (flag) => replace(flag, '/stale', true)],
  async isAnomalous({ name }) {
    const { description, stale } = await send('GET', `/${name}`);
    return description !== 'new' || !stale;
  },
});
