/** Supports `--print-plan`, which must not pull or build an image, and so cannot always probe the runtime. */
import { fromKeys } from '../base/from-keys.ts';
import type { PacketFeatures } from './docker/inside/measure.ts';
import { PACKET_FEATURES } from './netns/probe.ts';

export interface DryRun {
  /** Whether the runtime is needed only for planning. */
  readonly dryRun?: boolean | undefined;
}

export const ALL_PACKET_FEATURES: PacketFeatures = {
  drop: true,
  ...fromKeys(PACKET_FEATURES, () => true),
};

export const UNPROBED_NOTICE =
  'the runtime was not probed; a run skips the faults that it does not support, which changes the schedule';
