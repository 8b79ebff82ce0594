/**
 * Inspects the Docker engine for `hermes doctor`. It builds no image, so it can report the supported packet faults only
 * after a cluster has run on the engine.
 */
import { connect } from 'node:net';
import { hostname } from 'node:os';
import { UserError } from '../../../base/user-error.ts';
import type { Trouble } from '../netns/probe.ts';
import { FILES } from '../state/state-folder.ts';
import { engineOf, engineVersion, type Engine } from './engine.ts';
import { hasImage } from './image/base-image.ts';
import { imageTag, oldImages } from './image/program-image.ts';
import type { PacketMeans } from './inside/measure.ts';
import { knownPacketMeans, measurePacketMeans } from './packet-means.ts';
import { findClusters, type Found } from './remains.ts';

export interface DockerProbe {
  /** The problem that prevents Docker clusters from running, if any. */
  readonly trouble: Trouble | undefined;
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
  readonly packets: PacketMeans | undefined;
  /** The leftovers of clusters from this machine whose supervisor has exited. */
  readonly dead: readonly Found[];
}

/** An engine that takes longer to respond is considered unreachable. */
const ANSWER_WITHIN_MS = 2_000;

/**
 * Reports every failure in the result instead of throwing. If `measure` is set, packet faults that did not work before
 * are tried again in a container.
 */
export async function probeDocker({ measure = false } = {}): Promise<DockerProbe> {
  try {
    const engine = await engineOf(undefined);
    const version = await engineVersion(engine, ANSWER_WITHIN_MS);
    const tag = imageTag();
    const [imageReady, old, known, dead] = await Promise.all([
      hasImage(engine, tag),
      oldImages(engine, tag),
      knownPacketMeans(engine, measure ? 0 : undefined),
      deadClusters(engine),
    ]);
    const packets =
      known ??
      (measure && imageReady
        ? await measurePacketMeans(engine, tag, () => {}).catch(() => undefined)
        : undefined);
    const said = `${version}, at ${engine.address.url}`;
    return { trouble: undefined, engine: said, imageReady, oldImages: old, packets, dead };
  } catch (error) {
    const { message, hint } =
      error instanceof UserError ? error : new UserError((error as Error).message);
    const trouble = { reason: message.replace(/\.$/, ''), fix: hint ?? '' };
    return { ...NOTHING, trouble };
  }
}

const NOTHING: Omit<DockerProbe, 'trouble'> = {
  engine: '',
  imageReady: false,
  oldImages: [],
  packets: undefined,
  dead: [],
};

/** Returns the clusters started from this machine whose supervisor no longer responds. Throws `EngineError`. */
export async function deadClusters(engine: Engine): Promise<Found[]> {
  const found = (await findClusters(engine)).filter(({ host }) => host === hostname());
  const alive = await Promise.all(found.map(({ dir }) => answers(FILES.control(dir))));
  return found.filter((_, i) => !alive[i]);
}

function answers(socket: string): Promise<boolean> {
  return new Promise((resolve) => {
    const line = connect(socket);
    const end = (answered: boolean): void => {
      line.destroy();
      resolve(answered);
    };
    line.once('connect', () => end(true));
    // A socket that belongs to another user is assumed to be alive.
    line.once('error', ({ code }: NodeJS.ErrnoException) =>
      end(code === 'EACCES' || code === 'EPERM'),
    );
  });
}
