/**
 * Inspects the Docker engine for `hermes doctor`. It builds no image, so it can report the supported packet faults only
 * after a cluster has run on the engine.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { hostname } from 'node:os';
import type { UserError } from '../../base/user-error.ts';
import type { Problem } from '../netns/probe.ts';
import { getStoppedDirectory, hasRecord } from '../state/cluster-record.ts';
import { FILES } from '../state/state-directory.ts';
import { resolveEngine, engineVersion, type Engine } from './engine.ts';
import { hasImage } from './image/base-image.ts';
import { imageTag, oldImages } from './image/program-image.ts';
import type { PacketFeatures } from './inside/measure.ts';
import { cachedPacketFeatures, probePacketFeatures } from './packet-features.ts';
import { findClusters, type EngineCluster } from './resources.ts';

export interface DockerProbe {
  /** The problem that prevents Docker clusters from running, if any. */
  readonly problem: Problem | undefined;
  /**
   * A description such as `20.10.24, linux/amd64, at unix:///var/run/docker.sock`. It is empty if the engine is
   * unreachable.
   */
  readonly engine: string;
  /** Whether the current hermes image exists. Otherwise the first run builds it. */
  readonly imageReady: boolean;
  /** The unused images of older hermes versions. */
  readonly oldImages: readonly string[];
  /** The supported packet faults, or undefined if they have not been probed yet. */
  readonly packets: PacketFeatures | undefined;
  /** The leftovers of clusters from this machine whose supervisor has exited. */
  readonly dead: readonly EngineCluster[];
}

/** An engine that does not respond within this time is considered unreachable. */
const RESPONSE_TIMEOUT_MS = 2_000;

/**
 * Probes the Docker engine and reports every failure in the result instead of throwing. If `measure` is set, the packet
 * faults are tried again, which also shows whether the engine can still run a container.
 */
export async function probeDocker({ measure = false } = {}): Promise<DockerProbe> {
  let found: DockerProbe = {
    problem: undefined,
    engine: '',
    imageReady: false,
    oldImages: [],
    packets: undefined,
    dead: [],
  };
  try {
    const engine = await resolveEngine(undefined);
    const version = await engineVersion(engine, RESPONSE_TIMEOUT_MS);
    const tag = imageTag();
    const [imageReady, outdated, packets, dead] = await Promise.all([
      hasImage(engine, tag),
      oldImages(engine, tag),
      cachedPacketFeatures(engine, measure ? 0 : undefined),
      findDeadClusters(engine),
    ]);
    const description = `${version}, at ${engine.address.url}`;
    found = { ...found, engine: description, imageReady, oldImages: outdated, packets, dead };
    if (!measure || !imageReady) return found;
    return { ...found, packets: await probePacketFeatures(engine, tag, () => {}) };
  } catch (error) {
    const { message, hint: fix = '' } = error as UserError;
    return { ...found, problem: { reason: message.replace(/\.$/, ''), fix } };
  }
}

/** Returns the clusters started from this machine whose supervisor no longer responds, unless they can resume. Throws `EngineError`. */
export async function findDeadClusters(engine: Engine): Promise<EngineCluster[]> {
  const localClusters = (await findClusters(engine)).filter(({ host }) => host === hostname());
  const alive = await Promise.all(localClusters.map(({ dir }) => isListening(FILES.control(dir))));
  const canResume = (dir: string): boolean => hasRecord(dir) || hasRecord(getStoppedDirectory(dir));
  return localClusters.filter(({ dir }, i) => !alive[i] && !canResume(dir));
}

function isListening(path: string): Promise<boolean> {
  const socket = connect(path);
  return once(socket, 'connect').then(
    () => Boolean(socket.destroy()),
    // A socket that belongs to another user is assumed to be alive.
    ({ code }: NodeJS.ErrnoException) => code === 'EACCES' || code === 'EPERM',
  );
}
