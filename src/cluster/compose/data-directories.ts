/** Finds the data directories of a Compose project's services, which disk faults act on. */
import type { DataDirectory } from '../docker/disk-flags.ts';
import type { Engine } from '../docker/engine.ts';
import type { HostCopy } from './host-files.ts';
import { isWithin, type Service } from './project.ts';

/** A container's mount, as `docker inspect` prints it. */
export interface ContainerMount {
  readonly Type: string;
  readonly Source: string;
  readonly RW: boolean;
  readonly Name?: string;
  readonly Destination?: string;
}

const DATA_PATH = /^\/(?:var\/lib|bitnami)\/|data(?:\/[\w-]+)?\/?$/;

/**
 * Returns the writable volumes and copied host directories among a service's mounts. A directory is left out if one of
 * the other services' mounts can write to any part of it, because a power loss must not discard their writes.
 */
export function selectDataDirectories(
  mounts: readonly ContainerMount[],
  otherMounts: readonly ContainerMount[],
  copy: HostCopy,
): DataDirectory[] {
  const isShared = (path: string): boolean =>
    otherMounts.some(({ Source, RW }) => RW && (isWithin(Source, path) || isWithin(path, Source)));
  const directories = new Map<string, DataDirectory>();
  for (const { Type, Source: path, RW } of mounts) {
    if (!RW || isShared(path)) continue;
    if (Type === 'volume') directories.set(path, { volume: path, path });
    else if (copy.directories.includes(path)) directories.set(path, { volume: copy.root, path });
  }
  const paths = [...directories.keys()];
  return [...directories.values()].filter(
    ({ path }) => !paths.some((other) => other !== path && isWithin(path, other)),
  );
}

/**
 * Returns whether the project gives a service a place for its data. A volume that only the image declares does not count,
 * because it says nothing about the user's intent, and most other mounts hold settings, scripts or sockets.
 */
export function hasDataVolume({ volumes = [] }: Service): boolean {
  return volumes.some(
    ({ type, read_only, target }) =>
      type !== 'tmpfs' && read_only !== true && DATA_PATH.test(target),
  );
}

/** Returns false if it is certain, before any image is pulled or built, that none of the services has a volume. */
export async function mayHaveVolumes(
  engine: Engine,
  services: readonly Service[],
): Promise<boolean> {
  const mayHaveOne = ({ build, volumes = [], volumes_from = [] }: Service): boolean =>
    build !== undefined ||
    volumes_from.length > 0 ||
    volumes.some(({ type, read_only }) => type !== 'tmpfs' && read_only !== true);
  if (services.some(mayHaveOne)) return true;
  const images = new Set(services.map(({ image = '' }) => image));
  return engine.call(['image', 'inspect', '--format', '{{json .Config}}', ...images]).then(
    (configs) => configs.includes('"Volumes":{"'),
    () => true,
  );
}
