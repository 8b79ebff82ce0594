// Usage: node prefect.mjs URL
import { createClient, race } from './race.mjs';

const send = createClient('/api');
const addLabel = (run, name) => send('PATCH', `/flow_runs/${run.id}/labels`, { [name]: 'yes' });

await race('One of two labels is lost.', {
  async prepare(name) {
    const flow = await send('POST', '/flows/', { name });
    return send('POST', '/flow_runs/', { flow_id: flow.id });
  },
  calls: [(run) => addLabel(run, 'reviewed'), (run) => addLabel(run, 'billed')],
  async isAnomalous({ id }) {
    const { labels } = await send('GET', `/flow_runs/${id}`);
    return labels.reviewed !== 'yes' || labels.billed !== 'yes';
  },
});
