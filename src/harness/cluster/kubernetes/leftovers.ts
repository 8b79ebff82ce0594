/** Finds the namespaces of runs that could not clean up. A live run keeps its gateway pod running. */
import { type Connection, Kubectl } from './kubectl.ts';
import { type ApiObject, hasEnded, type Pod } from './objects.ts';

/** The label of the namespaces and pods that hermes creates. Its value is unique to one start. */
export const RUN_LABEL = 'hermes.id';
/** The name is fixed, so that two runs cannot inject faults into one namespace. */
export const GATEWAY = 'hermes-gateway';

/** A younger namespace may not have its gateway yet. */
const STARTUP_MS = 60_000;

/** Returns none if the user may not list namespaces. */
export async function findAbandonedNamespaces(connection: Connection): Promise<string[]> {
  const namespaces = await new Kubectl(connection)
    .get<ApiObject>('namespaces', `--selector=${RUN_LABEL}`)
    .catch(() => []);
  const check = async ({ metadata }: ApiObject): Promise<string[]> => {
    if (metadata.deletionTimestamp !== undefined) return [];
    const [gateway] = await new Kubectl(connection, metadata.name).get<Pod>('pods', GATEWAY);
    const isOld = Date.now() - Date.parse(metadata.creationTimestamp ?? '') > STARTUP_MS;
    return (gateway === undefined ? isOld : hasEnded(gateway)) ? [metadata.name] : [];
  };
  return (await Promise.all(namespaces.map((each) => check(each).catch(() => [])))).flat();
}

export function formatRemoval({ context }: Connection, namespaces: readonly string[]): string {
  return `kubectl --context ${context} delete namespace ${namespaces.join(' ')}`;
}
