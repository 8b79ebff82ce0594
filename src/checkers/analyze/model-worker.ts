/** The entry point of a helper thread for a custom model. It loads the model itself, and searches the keys that it receives. */
import { parentPort } from 'node:worker_threads';
import type { Model } from '../checker.ts';
import { guardModel } from '../custom-code.ts';
import { checkKey } from '../linearizability/check-key.ts';
import type { KeyRequest, KeyResponse, ModelWork } from './model-helpers.ts';
import { loadCustomChecks } from './user-modules.ts';

parentPort?.once('message', (work: ModelWork) => void serve(work));

async function serve({ path, port }: ModelWork): Promise<void> {
  const model = guardModel((await loadCustomChecks(path, 'model')).model as Model);
  port.on('message', (request: KeyRequest) => port.postMessage(search(request, model)));
}

function search({ id, task }: KeyRequest, model: Model): KeyResponse {
  try {
    return { id, result: checkKey({ ...task, model }) };
  } catch {
    return { id };
  }
}
