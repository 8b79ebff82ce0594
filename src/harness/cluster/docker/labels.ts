/**
 * Labels of everything that hermes makes on an engine. By them a cluster is removed, and the remains of a dead one
 * are found.
 */

export const LABEL = {
  /** The cluster's name; on containers, networks, volumes. */
  cluster: 'hermes.cluster',
  /** Random, and new each time that a cluster is opened. */
  id: 'hermes.id',
  /** Node's name, or `hub`. */
  node: 'hermes.node',
  /** The cluster's state folder, and the name of the machine that has it (`host`). */
  dir: 'hermes.dir',
  host: 'hermes.host',
  /** On images: `base`, `program` or `system`. */
  image: 'hermes.image',
} as const;

export function labelFlags(labels: Readonly<Record<string, string>>): string[] {
  return Object.entries(labels).flatMap(([name, value]) => ['--label', `${name}=${value}`]);
}
