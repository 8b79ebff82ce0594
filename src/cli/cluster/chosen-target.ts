/** Selects the system that `hermes cluster up` starts: the built-in store or an external target. */
import { UserError } from '../../base/user-error.ts';
import type { PlaceSettings } from '../../harness/cluster/runtimes.ts';
import { clusterDir, FILES } from '../../harness/cluster/state/state-folder.ts';
import { replicaTarget } from '../../kv/target/replica.ts';
import type { Target } from '../../harness/target.ts';
import { buildFor, usedIn } from '../../harness/plan/build-for.ts';
import { planMode } from '../../harness/plan/make-plan.ts';
import { protocolOf } from '../../kv/protocols/protocol-of.ts';
import { loadTarget } from '../../harness/plan/user-modules.ts';
import { bugNamed } from '../../kv/protocols/bug-named.ts';

export interface TargetWish {
  /** The cluster name. */
  readonly name: string;
  readonly mode: string | undefined;
  readonly runtime: string;
  readonly place: PlaceSettings;
  /** The name or path of an external target. The fields from `protocol` onward apply only to the built-in store. */
  readonly target: string | undefined;
  readonly bin: string | undefined;
  readonly args: readonly string[] | undefined;
  readonly protocol: string;
  readonly bugs: readonly string[];
  readonly timeScale: string;
  readonly verbose: boolean;
  readonly trace: boolean;
}

/** Resolves the options to a target. Throws a `UserError` for an unknown name. */
export async function chosenTarget(wish: TargetWish): Promise<Target> {
  return wish.target === undefined ? ownTarget(wish) : othersTarget(wish.target, wish);
}

async function othersTarget(named: string, wish: TargetWish): Promise<Target> {
  const { bin, place, runtime } = wish;
  const { value } = await loadTarget(named);
  const { mode } = planMode(wish.mode, { modes: value.modes ?? [], system: value.name });
  const build = await buildFor(runtime, value, { ...place, bin });
  return usedIn(runtime, value, { mode: mode?.name, build, args: wish.args });
}

function ownTarget({ name, timeScale, trace, verbose, ...wish }: TargetWish): Target {
  const protocol = protocolOf(wish.protocol);
  const { mode } = planMode(wish.mode, { modes: protocol.modes ?? [], system: protocol.name });
  const scale = Number(timeScale);
  if (!(scale > 0) || !Number.isFinite(scale))
    throw new UserError(`Invalid --time-scale "${timeScale}": expected a positive number.`);
  const bugs = wish.bugs.map((bug) => bugNamed(protocol, bug));
  return replicaTarget({
    protocol: protocol.name,
    ...(mode !== undefined && { mode: mode.name }),
    bugs: bugs.map((bug) => bug.name),
    options: Object.assign({}, ...bugs.map(({ options }) => options ?? {})),
    timeScale: scale,
    verbose: verbose ? 1 : 0,
    ...(trace && { traceDir: FILES.logs(clusterDir(name)) }),
  });
}
