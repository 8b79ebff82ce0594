import { UserError } from '../../base/user-error.ts';
import type { MachineSupport } from '../capabilities.ts';
import { ALL_PACKET_FEATURES, type DryRun, UNPROBED_NOTICE } from '../dry-run.ts';
import type { Engine } from './engine.ts';
import { hasImage } from './image/base-image.ts';
import { ensureImage, imageTag } from './image/program-image.ts';
import type { PacketFeatures } from './inside/measure.ts';
import { findMachineSupport } from './machine-support.ts';
import { cachedPacketFeatures, probePacketFeatures } from './packet-features.ts';

export interface PreparedEngine {
  /** The tag of the hermes image. */
  readonly image: string;
  readonly packets: PacketFeatures;
  readonly machine: MachineSupport;
}

/** Builds the hermes image if necessary, and probes which faults the engine supports. */
export async function prepareEngine(
  engine: Engine,
  onStep: (text: string) => void,
  { dryRun }: DryRun = {},
): Promise<PreparedEngine> {
  if (dryRun && !(await hasImage(engine, imageTag()))) {
    const packets = await cachedPacketFeatures(engine, Infinity);
    if (packets === undefined) onStep(UNPROBED_NOTICE);
    const machine = findMachineSupport(await engine.info());
    return { image: imageTag(), packets: packets ?? ALL_PACKET_FEATURES, machine };
  }
  const [image, cached] = await Promise.all([
    ensureImage(engine, onStep),
    cachedPacketFeatures(engine),
  ]);
  const features = cached ?? (await probePacketFeatures(engine, image, onStep));
  if (features.drop === true)
    return { image, packets: features, machine: findMachineSupport(await engine.info()) };
  throw new UserError(
    `the Docker host's kernel cannot drop packets in a container: ${features.drop}.`,
    'On the Docker host, run as root: modprobe -a nf_tables ip_tables. Or use --runtime process.',
  );
}
