/** Finds and removes a cluster's resources on an engine. Resources are always selected by label, never by name. */
import { getOrCreate } from '../../../base/get-or-create.ts';
import type { Engine } from './engine.ts';
import { LABEL } from './labels.ts';

/**
 * Removes all containers, networks, volumes and images with a label (`name` or `name=value`). Returns the errors of failed
 * removals.
 */
export async function removeAll(engine: Engine, label: string): Promise<string[]> {
  const filter = ['--filter', `label=${label}`];
  const errors: string[] = [];
  const list = async (args: readonly string[]): Promise<string[]> => {
    const output = await engine.call([...args, ...filter]).catch((error: Error) => {
      errors.push(error.message);
      return '';
    });
    return output.split('\n').filter((line) => line !== '');
  };
  const remove = async (args: readonly string[], names: readonly string[]): Promise<void> => {
    if (names.length === 0) return;
    await engine.call([...args, ...names], { timeoutMs: 30_000 }).catch((error: Error) => {
      if (!/no such|not found/i.test(error.message)) errors.push(error.message);
    });
  };
  const containers = await list(['ps', '--all', '--format', `{{.ID}} {{.Label "${LABEL.disk}"}}`]);
  // Disk containers go first, because the engine cannot remove an anonymous volume while a disk is mounted over it.
  for (const pattern of [/^(\w+) \w+$/, /^(\w+) ?$/])
    await remove(
      ['rm', '--force', '--volumes'],
      containers.flatMap((line) => pattern.exec(line)?.[1] ?? []),
    );
  const removeKind = async (kind: string, flags: readonly string[]): Promise<void> =>
    remove([kind, 'rm', ...flags], await list([kind, 'ls', '--quiet']));
  await Promise.all([
    removeKind('network', []),
    removeKind('volume', ['--force']),
    removeKind('image', ['--force']),
  ]);
  return errors;
}

/** The timeout for listing resources. It is short, so that an unreachable remote engine does not stall the command. */
const LIST_TIMEOUT_MS = 5_000;

/** A cluster that has resources on an engine. */
export interface EngineCluster {
  readonly id: string;
  readonly name: string;
  /** The cluster's state directory. `host` names the machine that it is on. */
  readonly dir: string;
  readonly host: string;
  /** The cluster's resources, such as `container hermes-default-n1`. */
  readonly objects: readonly string[];
}

/** Returns every cluster that has resources on the engine, regardless of its owner. Throws `EngineError`. */
export async function findClusters(engine: Engine): Promise<EngineCluster[]> {
  const filter = ['--filter', `label=${LABEL.id}`];
  const labels = [LABEL.id, LABEL.cluster, LABEL.dir, LABEL.host].map((l) => `{{.Label "${l}"}}`);
  const format = (name: string): string[] => ['--format', [`{{.${name}}}`, ...labels].join('\t')];
  const options = { timeoutMs: LIST_TIMEOUT_MS };
  const [container, network, volume] = await Promise.all([
    engine.call(['ps', '--all', ...filter, ...format('Names')], options),
    engine.call(['network', 'ls', ...filter, ...format('Name')], options),
    engine.call(['volume', 'ls', ...filter, ...format('Name')], options),
  ]);
  const clustersById = new Map<string, EngineCluster & { objects: string[] }>();
  for (const [kind, output] of Object.entries({ container, network, volume }))
    for (const line of output.split('\n').filter((each) => each !== '')) {
      const [object = '', id = '', name = '', dir = '', host = ''] = line.split('\t');
      const cluster = getOrCreate(clustersById, id, () => ({ id, name, dir, host, objects: [] }));
      cluster.objects.push(`${kind} ${object}`);
    }
  return [...clustersById.values()];
}
