/** Selects the system that `hermes cluster up` starts: the built-in store or an external target. */
import { UserError } from '../../base/user-error.ts';
import { clusterDir, FILES } from '../../cluster/state/state-directory.ts';
import { replicaTarget } from '../../kv/target/replica.ts';
import type { Runtime } from '../../cluster/runtime.ts';
import type { Target } from '../../cluster/target.ts';
import { planOptions } from '../../runner/plan/plan-cluster.ts';
import { planMode } from '../../runner/plan/plan-checks.ts';
import { resolveProtocol } from '../../kv/protocols/resolve-protocol.ts';
import { loadTarget } from '../../runner/setup/user-modules.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import { resolveSubject } from '../../runner/setup/resolve-subject.ts';
import { configureTarget } from '../../cluster/target/configure-target.ts';
import type { UrlFlags } from '../../cluster/target/target-spec.ts';
import { getBug } from '../../kv/protocols/get-bug.ts';

export interface ClusterTargetOptions extends Pick<PlanRequest, 'compose' | keyof UrlFlags> {
  /** The cluster name. */
  readonly name: string;
  readonly mode: string | undefined;
  readonly runtime: Runtime;
  /** The name or path of an external target. The fields from `protocol` onward apply only to the built-in store. */
  readonly target: string | undefined;
  readonly bin: string | undefined;
  readonly args: readonly string[] | undefined;
  readonly protocol: string;
  readonly bugs: readonly string[];
  readonly option?: string | undefined;
  readonly timeScale: string;
  readonly verbose: boolean;
  readonly trace: boolean;
}

/** Resolves the options to a target. Throws a `UserError` for an unknown name. */
export async function resolveClusterTarget(options: ClusterTargetOptions): Promise<Target> {
  if (options.compose !== undefined) return resolveComposeTarget(options);
  if (options.address !== undefined)
    throw new UserError(
      '--address names the services of a Compose project, so it needs --compose.',
    );
  return options.target === undefined
    ? resolveBuiltInTarget(options)
    : resolveExternalTarget(options.target, options);
}

async function resolveComposeTarget(options: ClusterTargetOptions): Promise<Target> {
  const { compose, address, client, ca, cert, key, target: system } = options;
  const { target, modes } = await resolveSubject({
    compose,
    address,
    client,
    ca,
    cert,
    key,
    system,
  });
  const { mode } = planMode(options.mode, { modes, system: target.name });
  return configureTarget(target, { mode: mode?.name });
}

async function resolveExternalTarget(
  nameOrPath: string,
  options: ClusterTargetOptions,
): Promise<Target> {
  const { bin, runtime } = options;
  const { value } = await loadTarget(nameOrPath);
  const { mode } = planMode(options.mode, { modes: value.modes ?? [], system: value.name });
  const found = await runtime.findBuild(value, bin);
  const build = runtime.usesImages ? undefined : found;
  return configureTarget(value, { mode: mode?.name, build, args: options.args });
}

function resolveBuiltInTarget({
  name,
  timeScale,
  trace,
  verbose,
  ...options
}: ClusterTargetOptions): Target {
  const protocol = resolveProtocol(options.protocol);
  const { mode } = planMode(options.mode, { modes: protocol.modes ?? [], system: protocol.name });
  const scale = Number(timeScale);
  if (!(scale > 0) || !Number.isFinite(scale))
    throw new UserError(`Invalid --time-scale "${timeScale}": expected a positive number.`);
  const bugs = options.bugs.map((bug) => getBug(protocol, bug));
  return replicaTarget({
    protocol: protocol.name,
    ...(mode !== undefined && { mode: mode.name }),
    bugs: bugs.map((bug) => bug.name),
    options: planOptions(options.option?.split(',') ?? [], bugs, Object.keys(protocol.options)),
    timeScale: scale,
    ownerOnly: true,
    verbose: verbose ? 1 : 0,
    ...(trace && { traceDir: FILES.logs(clusterDir(name)) }),
  });
}
