/** The runtime of `--compose`, which runs an isolated copy of the user's Compose project. */
import { realpathSync } from 'node:fs';
import { relative } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import type { Evidence } from '../roles/evidence.ts';
import type { FaultScope } from '../roles/scope.ts';
import type { Runtime, Upgrade } from '../runtime.ts';
import { parseAddressList } from '../target/address.ts';
import { createRuntime } from '../create-runtime.ts';
import { resolveEngine } from '../docker/engine.ts';
import { inspectUpgrade } from '../docker/image/system-image.ts';
import { prepareEngine } from '../docker/prepare-engine.ts';
import type { DryRun } from '../dry-run.ts';
import { findCompose, INSTALL_COMPOSE, readProject } from './compose-command.ts';
import type { ComposeConfig } from './compose-config.ts';
import { mayHaveVolumes } from './data-directories.ts';
import { gatherServiceEvidence } from './describe-services.ts';
import { listCopiedPaths } from './isolate.ts';
import { planLayout } from './layout.ts';
import type { Layout } from '../roles/layout.ts';
import { expandReplicas, findNetworkOwner, type Project, type Service } from './project.ts';
import { rejectUnsupported } from './unsupported.ts';
import { selectUpgraded } from './upgrade.ts';

/** The flags that configure a Compose project's copy. */
export interface ComposeSettings extends FaultScope, DryRun {
  readonly compose: readonly string[];
  readonly address?: string | undefined;
  readonly profiles?: readonly string[] | undefined;
  readonly companion?: string | undefined;
  readonly setup?: string | undefined;
  readonly allowOutbound?: boolean | undefined;
  readonly dockerHost?: string | undefined;
}

export interface ComposeRuntime {
  readonly runtime: Runtime;
  readonly layout: Layout;
  readonly evidence: readonly Evidence[];
  /** The host paths that the services see a copy of, relative to the working directory where possible. */
  readonly copied: readonly string[];
}

const NO_VOLUME =
  'the services keep their data in the containers themselves; mount a volume on each data directory';

/**
 * A project may have to pull or build images, and to wait for health checks. On two busy cores, three RabbitMQ nodes need
 * more than two minutes to form a cluster.
 */
export const COMPOSE_TIMEOUTS_MS = { network: 3_600_000, start: 600_000, ready: 300_000 };

/** Reads and checks the project without starting anything. Throws a `UserError` if it cannot be tested. */
export async function composeRuntime(settings: ComposeSettings): Promise<ComposeRuntime> {
  const [engine, command] = await Promise.all([resolveEngine(settings.dockerHost), findCompose()]);
  if (command === undefined)
    throw new UserError('--compose needs Docker Compose 2 or later.', INSTALL_COMPOSE);
  const original = await readProject(command, settings.compose, settings.profiles);
  const [, socket] = /^unix:\/\/(.+)$/.exec(engine.address.url) ?? [];
  rejectUnsupported(original, { socket, resolve: resolveLinks });
  const project = expandReplicas(original);
  if (settings.address === undefined && settings.suite !== true)
    throw new UserError(
      '--compose needs --address, which says where clients connect.',
      `For example: --address 'postgres://app@db*:5432/shop'. The services are: ${Object.keys(project.services).join(', ')}.`,
    );
  const evidence = gatherServiceEvidence(project);
  const hosts = settings.address === undefined ? [] : parseAddressList(settings.address).hosts;
  const layout = planLayout(project, hosts, settings, evidence);
  const findUpgrade = async (_: unknown, to: string): Promise<Upgrade> => {
    const selection = selectUpgraded(project, layout, to);
    return { ...(await inspectUpgrade(engine, to, settings)), ...selection };
  };
  const traits = { name: 'compose', usesImages: true, findUpgrade };
  const runtime = createRuntime(traits, async (_target, onStep) => {
    const aimed = layout.aimed.map((node) => project.services[node] as Service);
    const [{ image, packets, machine }, hasVolumes] = await Promise.all([
      prepareEngine(engine, onStep, settings),
      mayHaveVolumes(engine, aimed),
    ]);
    return {
      driver: 'compose/compose-driver',
      layout,
      packets,
      timeoutsMs: COMPOSE_TIMEOUTS_MS,
      location: 'in an isolated copy of the project',
      firstPhase: 'images, networks and containers of the copy',
      machine: hasVolumes ? machine : { ...machine, mount: NO_VOLUME, files: NO_VOLUME },
      limits: listLimits(project, layout),
      options: {
        engine: engine.address,
        image,
        command,
        project,
        layout,
        cwd: process.cwd(),
        allowOutbound: settings.allowOutbound === true,
        setup: settings.setup,
        companion: settings.companion,
      } satisfies ComposeConfig,
    };
  });
  return { runtime, layout, evidence, copied: listCopiedPaths(project).map(shortenPath) };
}

/** Returns the faults that do not work on this project, each with the reason. */
function listLimits(project: Project, { aimed }: Layout): Readonly<Record<string, string>> {
  const multiHomed = aimed.find(
    (node) =>
      Object.keys(project.services[findNetworkOwner(project, node)]?.networks ?? {}).length > 1,
  );
  const [sharesPids] = Object.entries(project.services).find(([, { pid }]) => Boolean(pid)) ?? [];
  return {
    member: 'a Compose project has a fixed set of services',
    ...(multiHomed !== undefined && {
      link: `tc shapes only one interface, and ${multiHomed} is on several networks`,
    }),
    ...(sharesPids !== undefined && {
      clock: `a clock fault affects a whole PID namespace, and ${sharesPids} shares another service's; remove its "pid" setting`,
    }),
  };
}

function resolveLinks(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    // The path does not exist yet, or exists only on the engine's host.
    return path;
  }
}

function shortenPath(path: string): string {
  const short = relative(process.cwd(), path) || '.';
  return short.startsWith('..') ? path : short;
}
