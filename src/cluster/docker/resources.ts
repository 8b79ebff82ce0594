/** Finds and removes a cluster's resources on an engine. Resources are always selected by label, never by name. */
import type { Engine } from './engine.ts';
import { LABEL } from './labels.ts';

const CONTAINER_FORMAT = `{{.ID}}|{{.Label "${LABEL.disk}"}}|{{.Networks}}`;
const REMOVE_TIMEOUT_MS = 30_000;
/** A service may have a long `stop_grace_period`. */
const STOP_TIMEOUT_MS = 600_000;

/**
 * Removes all containers, networks, volumes and images with a label (`name` or `name=value`). Returns what could not be
 * removed, with the reasons.
 */
export async function removeAll(engine: Engine, label: string): Promise<string[]> {
  const filter = ['--filter', `label=${label}`];
  const leftovers = new Set<string>();
  const list = async (kind: string, flags: readonly string[]): Promise<string[]> => {
    const output = await engine.call([kind, 'ls', ...flags, ...filter]).catch((error: Error) => {
      leftovers.add(`${kind}s: ${error.message}`);
      return '';
    });
    return output.split('\n').filter((line) => line !== '');
  };
  const remove = async (
    kind: string,
    flags: readonly string[],
    names: readonly string[],
  ): Promise<void> => {
    if (names.length === 0) return;
    const args = [kind, 'rm', ...flags, ...names];
    await engine.call(args, { timeoutMs: REMOVE_TIMEOUT_MS }).catch((error: Error) => {
      if (!/no such|not found/i.test(error.message)) leftovers.add(`${kind}s: ${error.message}`);
    });
  };
  const containers = await list('container', ['--all', '--format', CONTAINER_FORMAT]);
  for (const batch of await orderContainers(engine, containers)) {
    const startMs = performance.now();
    await remove('container', ['--force', '--volumes'], batch);
    // An engine that does not respond would otherwise cost one timeout for each batch.
    if (performance.now() - startMs >= REMOVE_TIMEOUT_MS) break;
  }
  const removeKind = async (kind: string, flags: readonly string[]): Promise<void> =>
    remove(kind, flags, await list(kind, ['--quiet']));
  await Promise.all([
    removeKind('network', []),
    removeKind('volume', ['--force']),
    removeKind('image', ['--force']),
  ]);
  return [...leftovers];
}

/** Stops the containers with a label one at a time, the newest first, so that each stops before those that it depends on. */
export async function stopAll(engine: Engine, label: string): Promise<void> {
  const list = ['ps', '--quiet', `--filter=label=${label}`];
  for (const id of (await engine.step('list containers', list)).split('\n').filter(Boolean))
    await engine.step('stop a container', ['stop', id], { timeoutMs: STOP_TIMEOUT_MS });
}

/**
 * Returns the ids of the listed containers in batches, each of which may be removed concurrently. Disk containers go
 * first, because the engine cannot remove an anonymous volume while a disk is mounted over it. Before Docker 23, the
 * whole engine can deadlock if two containers leave a network at once (https://github.com/moby/moby/issues/46661).
 */
async function orderContainers(engine: Engine, lines: readonly string[]): Promise<string[][]> {
  if (lines.length === 0) return [];
  const { version } = await engine.info().catch(() => ({ version: '' }));
  const mayDeadlock = !(Number.parseInt(version, 10) >= 23);
  const disks: string[] = [];
  const together: string[] = [];
  const alone: string[][] = [];
  for (const [id = '', disk, networks] of lines.map((line) => line.split('|'))) {
    if (disk) disks.push(id);
    else if (mayDeadlock && networks && networks !== 'none') alone.push([id]);
    else together.push(id);
  }
  return [disks, together, ...alone];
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
      const cluster = clustersById.getOrInsertComputed(id, () => ({
        id,
        name,
        dir,
        host,
        objects: [],
      }));
      cluster.objects.push(`${kind} ${object}`);
    }
  return [...clustersById.values()];
}
