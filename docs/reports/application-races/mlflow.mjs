// Usage: node mlflow.mjs URL
import { createClient, race } from './race.mjs';

const send = createClient('/api/2.0/mlflow');
const createVersion = (name) =>
  send('POST', '/model-versions/create', { name, source: 'mlflow-artifacts:/model' });
const promote = (name, version) =>
  send('POST', '/model-versions/transition-stage', {
    name,
    version,
    stage: 'Production',
    archive_existing_versions: true,
  });

await race('Two versions of a model are in production.', {
  async prepare(name) {
    await send('POST', '/registered-models/create', { name });
    await createVersion(name);
    await createVersion(name);
    return name;
  },
  calls: [(name) => promote(name, '1'), (name) => promote(name, '2')],
  async isAnomalous(name) {
    const found = await send('GET', `/model-versions/search?filter=name='${name}'`);
    return found.model_versions.filter((each) => each.current_stage === 'Production').length > 1;
  },
});
