/** Builds a `Runtime` from the part of a kind of cluster that runs before its supervisor: the probes. */
import { UserError } from '../base/user-error.ts';
import type { Build, Runtime, RuntimeOptions } from './runtime.ts';
import type { Capabilities } from './system.ts';
import type { Program } from './target/program.ts';
import type { Target } from './target.ts';
import { resolveBuild } from './target/find-program.ts';
import { computeCapabilities, type Support } from './capabilities.ts';
import { openCluster, type StartupSettings } from './open-cluster.ts';

type Traits = Pick<Runtime, 'name'> & Partial<Omit<Runtime, 'probe' | 'open'>>;

/** `prepare` probes the machine for a target, and reports slow steps through `onStep`. */
export function createRuntime(
  traits: Traits,
  prepare: (target: Target, onStep: (text: string) => void) => Promise<StartupSettings & Support>,
): Runtime {
  return {
    usesImages: false,
    isRemote: async () => false,
    findBuild: resolveBuild,
    findUpgrade: (target, to) => findExecutable(traits.findBuild ?? resolveBuild, target, to),
    ...traits,
    probe: async (target) =>
      negotiate(target, 'proxy', await prepare(target, logToStderr)).capabilities,
    async open(target, options, onPhase, signal) {
      if (process.platform === 'win32')
        throw new UserError(
          'clusters require Linux or macOS.',
          'On Windows, use WSL for clusters. hermes check works natively.',
        );
      const settings = await prepare(target, onPhase);
      const { links, capabilities } = negotiate(target, options.links, settings);
      const noPacketsReason =
        typeof settings.packets === 'object' ? undefined : String(capabilities.loss);
      if (options.regions !== undefined) requireLinkDelays(capabilities, target, noPacketsReason);
      const probed = { ...settings, runtime: traits.name, capabilities, noPacketsReason };
      return openCluster(probed, target, { ...options, links }, onPhase, signal);
    },
  };
}

async function findExecutable(
  find: Runtime['findBuild'],
  target: Target,
  to: string,
): Promise<Build> {
  if (!target.needs?.length)
    throw new UserError(
      `--upgrade-to cannot replace the executable of ${target.name}, which does not declare one in "needs".`,
    );
  return (await find(target, to).catch(({ message, hint = '' }: UserError) => {
    throw new UserError(
      `--upgrade-to: ${message}`,
      `${hint} For an image, add --runtime docker.`.trim(),
    );
  })) as Build;
}

/** The nodes of a target with `ports` always connect directly, without link proxies, and so do the user's services. */
function negotiate(
  target: Target,
  requested: RuntimeOptions['links'],
  settings: StartupSettings & Support,
): Pick<RuntimeOptions, 'links'> & { capabilities: Capabilities } {
  const program = (): Program => ({ command: '', args: [] });
  const system = settings.layout === undefined ? target : { ...target, ports: [], program };
  const links = system.ports === undefined ? requested : 'direct';
  return { links, capabilities: computeCapabilities(system, links, settings) };
}

function requireLinkDelays(
  capabilities: Capabilities,
  target: Target,
  noPackets: string | undefined,
): void {
  const support = capabilities['link:delay'] ?? capabilities.link;
  if (support === true) return;
  const cause =
    noPackets === undefined
      ? support
      : 'its nodes connect to each other directly, and netem cannot delay them on loopback';
  throw new UserError(
    `--regions cannot delay the links of ${target.name}: ${cause}.`,
    'Run hermes fuzz with --runtime netns or docker on a kernel with netem (modprobe sch_netem), or remove --regions.',
  );
}

export function logToStderr(text: string): void {
  process.stderr.write(`${text}\n`);
}
