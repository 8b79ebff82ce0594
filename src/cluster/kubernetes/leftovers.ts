/** Deals with what other runs have created. A live run keeps its gateway pod running. */
import { UserError } from '../../base/user-error.ts';
import { GATEWAY, RUN_LABEL } from './agent-specs.ts';
import { DELETE, type Kubectl } from './kubectl.ts';
import { type ApiObject, isLive, type Pod } from './objects.ts';

/** A younger namespace may not have its gateway yet. */
const STARTUP_MS = 60_000;

/** Returns the command that removes the namespaces of runs that could not clean up, if there are any. */
export async function findAbandoned(kubectl: Kubectl): Promise<string | undefined> {
  const names: string[] = [];
  for (const { metadata } of await kubectl.get<ApiObject>('namespaces', '-l', RUN_LABEL)) {
    if (metadata.deletionTimestamp) continue;
    const [gateway] = await kubectl.get<Pod>('pods', GATEWAY, '-n', metadata.name);
    const isOld = Date.now() - Date.parse(metadata.creationTimestamp ?? '') > STARTUP_MS;
    if (gateway === undefined ? isOld : !isLive(gateway)) names.push(metadata.name);
  }
  return names[0] && [...kubectl.argv, 'delete namespace', ...names].join(' ');
}

/** Throws a `UserError` if a namespace exists. It waits for one that the previous run is still deleting. */
export async function requireNewNamespace(kubectl: Kubectl, name: string): Promise<void> {
  const [existing] = await kubectl.get<ApiObject>('namespaces', name);
  if (existing?.metadata.deletionTimestamp)
    await kubectl.attempt(`wait --for=delete namespace/${name} --timeout=60s`);
  else if (existing !== undefined)
    throw new UserError(
      `the namespace ${name} already exists, and hermes applies manifests only to a new one.`,
      'Name another (helm template -n trial), or test its pods with --namespace and --selector.',
    );
}

export async function removeEndedGateway(kubectl: Kubectl): Promise<void> {
  const [previous] = await kubectl.get<Pod>('pods', '-l', RUN_LABEL);
  const fix = `Wait for it. If it was killed, its pod ${GATEWAY} ends within a minute.`;
  if (isLive(previous)) throw new UserError('another run is using this namespace.', fix);
  if (previous) await kubectl.run('delete the old gateway', `${DELETE} pods -l ${RUN_LABEL}`);
}
