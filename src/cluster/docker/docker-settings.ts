/** The user's Docker settings: the engine and the resource limits of each node. */
import { given } from '../../base/given.ts';
import { UserError } from '../../base/user-error.ts';

export interface DockerSettings {
  /** The URL of the engine. The default is DOCKER_HOST, then the current context. */
  readonly dockerHost?: string | undefined;
  /** The CPU limit of each node. */
  readonly cpus?: string | undefined;
  /** The memory limit of each node, such as `256m`. */
  readonly memory?: string | undefined;
  /** The image of an external system. By default one is built from Debian packages. */
  readonly image?: string | undefined;
}

/** Parses the resource limits. Throws a `UserError` if one is invalid. */
export function parseLimits({ cpus, memory }: DockerSettings): { cpus?: number; memory?: string } {
  const cores = Number(cpus);
  if (cpus !== undefined && !(cores > 0 && Number.isFinite(cores)))
    throw new UserError(
      `Invalid --cpus "${cpus}": expected a positive number of cores.`,
      'For example: --cpus 0.5',
    );
  if (memory !== undefined && !/^\d+[bkmg]?$/i.test(memory))
    throw new UserError(
      `Invalid --memory "${memory}": expected a number with an optional unit (b, k, m or g).`,
      'For example: --memory 256m',
    );
  return given({ cpus: cpus === undefined ? undefined : cores, memory });
}

/** Throws a `UserError` if any Docker setting is given. It is called for runtimes without containers. */
export function rejectDockerSettings(settings: DockerSettings, runtime: string): void {
  const { dockerHost, cpus, memory, image } = settings;
  const [flag] = Object.keys(given({ 'docker-host': dockerHost, cpus, memory, image }));
  if (flag === undefined) return;
  throw new UserError(
    `--${flag} applies only to containers, but the runtime is ${runtime}.`,
    'Add --runtime docker, or remove the flag.',
  );
}
