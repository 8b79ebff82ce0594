/**
 * Defines the runtimes for real processes: `process` (plain processes on loopback), `netns` (a network namespace per
 * node) and `docker` (a container per node).
 */
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import type { Runtime, RuntimeOptions, Target } from '../target.ts';
import { able, packetsOf } from './capabilities.ts';
import { netnsTrouble, probeNetns, type NetnsProbe } from './netns/probe.ts';
import { type Ability, runtimeBy, sayOnStderr } from './open-cluster.ts';
import { type DockerSettings, limitsOf, refuseSettings } from './docker/docker-settings.ts';
import { engineOf } from './docker/engine.ts';
import { ensureImage } from './docker/image/program-image.ts';
import { buildIn, systemImage } from './docker/image/system-image.ts';
import { refuseHosts } from './hosts/host-names.ts';
import { hostsRuntime, isForHosts } from './hosts/hosts-runtime.ts';
import { knownPacketMeans, measurePacketMeans } from './docker/packet-means.ts';
import type { Build } from '../target/find-program.ts';
import { FRAME_FORMAT } from '../wire/frames.ts';

export const RUNTIME_NAMES = ['process', 'netns', 'docker'] as const;
export type RuntimeName = (typeof RUNTIME_NAMES)[number];

/** Runs nodes as plain processes on loopback. It has no requirements. */
export const processRuntime = runtimeBy('process', (target, links) => ({
  runtime: 'process',
  capabilities: able(target, links, undefined),
}));

/** Runs each node in its own network namespace. It requires Linux, and either root or user namespaces. */
export const netnsRuntime = runtimeBy('netns', async (target, links) => {
  const probe = await usable();
  return {
    runtime: 'netns',
    capabilities: able(target, links, packetsOf(probe)),
    privilege: probe.privilege ?? undefined,
    iptables: probe.iptables ?? undefined,
  };
});

/** Returns a runtime that runs each node in a container on the Docker engine that the settings select. */
export function dockerRuntime(settings: DockerSettings = {}): Runtime {
  return runtimeBy('docker', (target, links, onStep) =>
    dockerAbility(target, links, settings, onStep),
  );
}

/** The user's settings for where nodes run. */
export interface PlaceSettings extends DockerSettings {
  /** The remote hosts on which to run the nodes. */
  readonly hosts?: readonly string[] | undefined;
}

export const RUNTIMES: Readonly<Record<RuntimeName, Runtime>> = {
  process: processRuntime,
  netns: netnsRuntime,
  docker: dockerRuntime(),
};

/** Returns the best runtime for this machine and the reason for the choice. */
export async function bestRuntime(): Promise<{ runtime: Runtime; why: string }> {
  const probe = await netnsProbe();
  const trouble = netnsTrouble(probe);
  return trouble === undefined
    ? { runtime: netnsRuntime, why: 'network namespaces are available' }
    : { runtime: processRuntime, why: `no network namespaces: ${trouble.reason}` };
}

/**
 * Returns the named runtime, or the best available one for `auto`. Throws a `UserError` for an unknown name, or for
 * settings that the runtime does not support.
 */
export async function runtimeOf(
  name: string,
  settings: PlaceSettings = {},
): Promise<{ runtime: Runtime; why: string }> {
  const { hosts } = settings;
  if (name === 'docker' || (name === 'auto' && settings.image !== undefined)) {
    refuseHosts(hosts, 'docker');
    return { runtime: dockerRuntime(settings), why: 'as asked' };
  }
  refuseSettings(settings, name);
  if (hosts !== undefined && isForHosts(name)) return hostsRuntime(hosts, name);
  refuseHosts(hosts, name);
  if (name === 'auto') return bestRuntime();
  const known = RUNTIME_NAMES.find((each) => each === name);
  if (known !== undefined) return { runtime: RUNTIMES[known], why: 'as asked' };
  const real = ['auto', ...RUNTIME_NAMES];
  if (name === 'sim')
    throw new UserError(
      '--runtime sim works only with hermes fuzz; it cannot keep a cluster running.',
      `Choose ${real.join(', ')}.`,
    );
  throw new UserError(
    `unknown runtime "${name}".`,
    `${didYouMean(name, [...real, 'sim'])}Choose ${real.join(', ')}, or sim (hermes fuzz only).`,
  );
}

let probed: Promise<NetnsProbe> | undefined;

/** Probes network namespaces once per process. */
function netnsProbe(): Promise<NetnsProbe> {
  probed ??= probeNetns();
  return probed;
}

async function usable(): Promise<NetnsProbe> {
  const probe = await netnsProbe();
  const trouble = netnsTrouble(probe);
  if (trouble === undefined) return probe;
  throw new UserError(
    `network namespaces are unavailable: ${trouble.reason}.`,
    `${trouble.fix} Or use --runtime process, which needs no privileges.`,
  );
}

/** Selects the engine, builds the images if necessary, and probes which faults the engine supports. */
async function dockerAbility(
  target: Target,
  links: RuntimeOptions['links'],
  settings: DockerSettings,
  onStep: (text: string) => void,
): Promise<Ability> {
  const limits = limitsOf(settings);
  const engine = await engineOf(settings.dockerHost);
  const [image, known] = await Promise.all([ensureImage(engine, onStep), knownPacketMeans(engine)]);
  const system =
    target.needs === undefined && settings.image === undefined
      ? undefined
      : await systemImage(engine, target, settings.image, onStep);
  const means = known ?? (await measurePacketMeans(engine, image, onStep));
  if (means.drop !== true) {
    throw new UserError(
      `the Docker host's kernel cannot drop packets in a container: ${means.drop}.`,
      'On the Docker host, run as root: modprobe -a nf_tables ip_tables. Or use --runtime process.',
    );
  }
  return {
    runtime: 'docker',
    capabilities: { ...able(target, links, means), ...foreignFrames(target) },
    docker: {
      engine: engine.address,
      image,
      ...(system !== undefined && { system }),
      ...limits,
    },
  };
}

/** Returns the build of an external system in its container image, or undefined if the target needs no programs. */
export async function buildInImage(
  target: Target,
  settings: DockerSettings,
): Promise<Build | undefined> {
  const [main] = target.needs ?? [];
  if (main === undefined) return undefined;
  const engine = await engineOf(settings.dockerHost);
  return buildIn(engine, await systemImage(engine, target, settings.image, sayOnStderr), main);
}

/** The hub runs in a container, where it cannot load the message format from a user's file. */
function foreignFrames({ frames }: Target): { messages?: string } {
  if (frames === undefined || frames === FRAME_FORMAT) return {};
  return {
    messages: "in containers, the link proxy understands only the built-in store's messages",
  };
}
