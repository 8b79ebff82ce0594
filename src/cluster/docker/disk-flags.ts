/**
 * Builds the `docker create` flags of a disk container, which runs the disk agent for one node.
 *
 * The agent mounts its file system over the node's data directories. These mounts propagate to the engine's host, so the
 * node's own container needs no change and finds them again after a restart.
 *
 * A propagated mount would outlive a killed agent. The container therefore also has an anchor for each volume: an
 * anonymous volume for which the engine bind-mounts the same directory. The agent's mounts propagate below the anchor
 * too. When the container exits for any reason, the engine unmounts the anchor, and that propagates to every copy.
 */
import { dirname, relative } from 'node:path/posix';
import type { DiskMode } from '../disk/node-disk.ts';
import { confine } from './container-flags.ts';
import { INSIDE } from './inside-paths.ts';
import { LABEL, volumeLabels } from './labels.ts';

/** A directory in one of the run's own volumes. Both paths are on the engine's host. */
export interface DataDirectory {
  /** The mount point of the volume. */
  readonly volume: string;
  readonly path: string;
}

export interface DiskSpec {
  readonly name: string;
  readonly image: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly mode: DiskMode;
  readonly directories: readonly DataDirectory[];
}

/** The files belong to whichever user the node runs as. */
export const FILE_CAPABILITIES = ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID'];
/** Docker's default AppArmor profile forbids mounts. */
const MOUNT_FLAGS = [
  '--cap-add',
  'SYS_ADMIN',
  '--device',
  '/dev/fuse',
  '--security-opt',
  'apparmor=unconfined',
];

export function diskFlags({ name, image, labels, mode, directories }: DiskSpec): string[] {
  // The mount point is itself covered by a mount, so the container gets the volume's directory above it.
  const parents = [...new Set(directories.map(({ volume }) => dirname(volume)))];
  const mounts = parents.flatMap((parent, i) => {
    const bind = `type=bind,"src=${parent}",dst=/volumes/${i}`;
    const anchor = [
      `type=volume,dst=/anchors/${i},volume-nocopy,volume-opt=type=none,volume-opt=o=bind`,
      `"volume-opt=device=${parent}"`,
      ...volumeLabels(labels),
    ];
    return mode === 'mounted' ? [`${bind},bind-propagation=rshared`, anchor.join(',')] : [bind];
  });
  const paths = directories.map(({ volume, path }) => {
    const parent = dirname(volume);
    return `/volumes/${parents.indexOf(parent)}/${relative(parent, path)}`;
  });
  return [
    'create',
    '--interactive',
    '--name',
    name,
    '--network',
    'none',
    '--log-driver',
    'none',
    ...confine(FILE_CAPABILITIES, { ...labels, [LABEL.disk]: mode }),
    '--security-opt',
    'label=disable',
    ...(mode === 'mounted' ? MOUNT_FLAGS : []),
    ...mounts.flatMap((mount) => ['--mount', mount]),
    '--entrypoint',
    INSIDE.node,
    image,
    `${INSIDE.source}/cluster/disk/main.js`,
    mode,
    ...paths,
  ];
}
