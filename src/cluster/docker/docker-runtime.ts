/** The runtime that runs each node in a container, on the Docker engine that the settings select. */
import { UserError } from '../../base/user-error.ts';
import type { Build, Runtime } from '../runtime.ts';
import type { Target } from '../target.ts';
import { FRAME_FORMAT } from '../wire/frames.ts';
import { createRuntime, logToStderr } from '../create-runtime.ts';
import type { DryRun } from '../dry-run.ts';
import type { DockerOptions } from './docker-driver.ts';
import { type DockerSettings, parseLimits } from './docker-settings.ts';
import { isLocalEngine, resolveEngine } from './engine.ts';
import {
  findSystemImage,
  inspectBuild,
  inspectUpgrade,
  systemImage,
} from './image/system-image.ts';
import { prepareEngine } from './prepare-engine.ts';

/** The link proxy runs in a container, where it cannot load a frame format from a user's file. */
const CUSTOM_FRAMES =
  "in containers, the link proxy understands only the built-in store's messages";

export function dockerRuntime(settings: DockerSettings & DryRun = {}): Runtime {
  const traits = {
    name: 'docker',
    usesImages: true,
    isRemote: async () => !isLocalEngine((await resolveEngine(settings.dockerHost)).address),
    findBuild: (target: Target, bin: string | undefined) => findBuild(target, bin, settings),
    async findUpgrade({ needs }: Target, to: string): Promise<Build> {
      return inspectUpgrade(await resolveEngine(settings.dockerHost), to, settings, needs?.[0]);
    },
  };
  return createRuntime(traits, async (target, onStep) => {
    const limits = parseLimits(settings);
    const engine = await resolveEngine(settings.dockerHost);
    const { image, ...support } = await prepareEngine(engine, onStep, settings);
    const provideImage = settings.dryRun ? findSystemImage : systemImage;
    const system =
      (target.needs ?? settings.image) &&
      (await provideImage(engine, target, settings.image, onStep));
    return {
      ...support,
      driver: 'docker/docker-driver',
      options: { engine: engine.address, image, system, ...limits } satisfies DockerOptions,
      location: 'in containers',
      ...((target.frames ?? FRAME_FORMAT) !== FRAME_FORMAT && {
        limits: { messages: CUSTOM_FRAMES },
      }),
    };
  });
}

async function findBuild(
  target: Target,
  bin: string | undefined,
  { dockerHost, image, dryRun }: DockerSettings & DryRun,
): Promise<Build | undefined> {
  if (bin !== undefined)
    throw new UserError(
      `--bin ${bin} is a local file, which containers cannot access.`,
      'Use --image with an image that contains your build, or choose --runtime netns or process.',
    );
  const [main] = target.needs ?? [];
  if (main === undefined) return undefined;
  const engine = await resolveEngine(dockerHost);
  const found = await (dryRun ? findSystemImage : systemImage)(engine, target, image, logToStderr);
  return found === undefined ? undefined : inspectBuild(engine, found, main);
}
