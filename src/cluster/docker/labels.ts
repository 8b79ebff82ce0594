/**
 * The labels on every Docker resource that hermes creates. They are used to remove a cluster and to find the leftovers
 * of a crashed one.
 */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { basename } from 'node:path';

export const LABEL = {
  /** The label that holds the cluster's name. It is set on containers, networks and volumes. */
  cluster: 'hermes.cluster',
  /** A random id that is unique to each start of a cluster. Resources that outlive a start have the id of their data. */
  id: 'hermes.id',
  /** The id of the data that a container or network has used, by which a later start finds it. */
  data: 'hermes.data',
  /** The label that holds the node's name, or the role of a helper container, such as `hub`. */
  node: 'hermes.node',
  /** The label that marks a disk container. It holds the disk's mode. */
  disk: 'hermes.disk',
  /** The cluster's state directory. `host` names the machine that it is on. */
  dir: 'hermes.dir',
  host: 'hermes.host',
  /** The kind of image: `base`, `program` or `system`. */
  image: 'hermes.image',
} as const;

/** Returns the labels of a new cluster whose state directory is `dir`. */
export function createLabels(
  dir: string,
  id = randomBytes(6).toString('hex'),
): Readonly<Record<string, string>> {
  return {
    [LABEL.cluster]: basename(dir),
    [LABEL.id]: id,
    [LABEL.dir]: dir,
    [LABEL.host]: hostname(),
  };
}

export function labelFlags(labels: Readonly<Record<string, string>>): string[] {
  return Object.entries(labels).flatMap(([name, value]) => ['--label', `${name}=${value}`]);
}

/** Returns the fields of a `--mount` flag that label the volume which it creates. */
export function volumeLabels(labels: Readonly<Record<string, string>>): string[] {
  return Object.entries(labels).map(([name, value]) => `"volume-label=${name}=${value}"`);
}
