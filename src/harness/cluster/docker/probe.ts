/**
 * For `hermes doctor`: which Docker engine there is, and what hermes has on it. It builds no image, so it can
 * report which faults on packets work only after a cluster was opened there.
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
  /** Why no cluster can be opened on an engine; undefined: one can. */
  readonly trouble: Trouble | undefined;
  /** `20.10.24, linux/amd64, at unix:///var/run/docker.sock`; '' where none answers. */
  readonly engine: string;
  /** The image of this program is there; else the first run makes it. */
  readonly imageReady: boolean;
  /** Images of older versions of this program that nothing needs. */
  readonly oldImages: readonly string[];
  /** Which faults on packets work; undefined: nobody has tried yet. */
  readonly packets: PacketMeans | undefined;
  /** Clusters of this machine whose holder is gone, and what they left. */
  readonly dead: readonly Found[];
}

/** An engine that takes longer counts as not reachable. */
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
    const trouble = { why: message.replace(/\.$/, ''), mend: hint ?? '' };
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

/** Clusters that were opened from this machine, and whose holder no longer answers. Throws `EngineFailed`. */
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
    // The socket belongs to another user: their cluster counts as alive.
    line.once('error', ({ code }: NodeJS.ErrnoException) =>
      end(code === 'EACCES' || code === 'EPERM'),
    );
  });
}
