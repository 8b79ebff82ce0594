/** Resolves `--runtime` and the flags that place the nodes. Each runtime is defined in the directory of its driver. */
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import type { Runtime } from './runtime.ts';
import { dockerRuntime } from './docker/docker-runtime.ts';
import { type DockerSettings, rejectDockerSettings } from './docker/docker-settings.ts';
import { rejectHosts } from './hosts/host-names.ts';
import { hostsRuntime } from './hosts/hosts-runtime.ts';
import { bestRuntime, netnsRuntime, processRuntime } from './local/local-runtime.ts';

export const RUNTIME_NAMES = ['process', 'netns', 'docker'] as const;
export type RuntimeName = (typeof RUNTIME_NAMES)[number];

/** The user's settings for where nodes run. */
export interface PlacementSettings extends DockerSettings {
  /** The remote hosts on which to run the nodes. */
  readonly hosts?: readonly string[] | undefined;
}

export const RUNTIMES: Readonly<Record<RuntimeName, Runtime>> = {
  process: processRuntime,
  netns: netnsRuntime,
  docker: dockerRuntime(),
};

/**
 * Returns the named runtime, or the best available one for `auto`. Throws a `UserError` for an unknown name, or for
 * settings that the runtime does not support.
 */
export async function resolveRuntime(
  name: string,
  settings: PlacementSettings = {},
): Promise<{ runtime: Runtime; why: string }> {
  const { hosts } = settings;
  if (name === 'docker' || (name === 'auto' && settings.image !== undefined)) {
    rejectHosts(hosts, 'docker');
    return { runtime: dockerRuntime(settings), why: 'as asked' };
  }
  rejectDockerSettings(settings, name);
  if (hosts !== undefined && (name === 'auto' || name === 'process' || name === 'netns'))
    return hostsRuntime(hosts, name);
  rejectHosts(hosts, name);
  if (name === 'auto') return bestRuntime();
  const runtimeName = RUNTIME_NAMES.find((each) => each === name);
  if (runtimeName !== undefined) return { runtime: RUNTIMES[runtimeName], why: 'as asked' };
  const choices = ['auto', ...RUNTIME_NAMES];
  if (name === 'sim')
    throw new UserError(
      '--runtime sim works only with hermes fuzz; it cannot keep a cluster running.',
      `Choose ${choices.join(', ')}.`,
    );
  throw new UserError(
    `unknown runtime "${name}".`,
    `${didYouMean(name, [...choices, 'sim'])}Choose ${choices.join(', ')}, or sim (hermes fuzz only).`,
  );
}
