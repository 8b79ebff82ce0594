/** Reopens a cluster whose supervisor is gone, as after a reboot. */
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { redactAddresses } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { withStartCheck } from '../../cluster/after-start.ts';
import {
  COMPOSE_TIMEOUTS_MS,
  composeRuntime,
  type ComposeSettings,
} from '../../cluster/compose/compose-runtime.ts';
import { clientNodes } from '../../cluster/find-node.ts';
import { type PlacementSettings, resolveRuntime } from '../../cluster/runtimes.ts';
import {
  type ClusterRecord,
  getStoppedDirectory,
  readStoppedRecord,
} from '../../cluster/state/cluster-record.ts';
import { hasOwnData } from '../../cluster/state/data-directory.ts';
import { clusterDir } from '../../cluster/state/state-directory.ts';
import {
  findSupervisor,
  type SupervisorClient,
} from '../../cluster/supervisor/supervisor-client.ts';
import type { ClusterDescription } from '../../cluster/supervisor/supervisor-config.ts';
import { fetchStatus } from '../../cluster/supervisor/with-supervisor.ts';
import { configureTarget } from '../../cluster/target/configure-target.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { nameOfSpec, restoreTarget } from '../../cluster/target/restore-target.ts';
import { isReplica, type TargetSpec, withSpec } from '../../cluster/target/target-spec.ts';
import { loadUrlTarget } from '../../cluster/target/url-target.ts';
import type { Target } from '../../cluster/target.ts';
import { untilReady, untilSettled } from '../../cluster/until-ready.ts';
import { newIdentity } from '../../kv/target/replica.ts';
import { nameFlag } from './status-text.ts';
import type { UpRequest } from './up-request.ts';

const READY_TIMEOUT_MS = 60_000;

/** The choices of the first `hermes cluster up`. */
export interface UpSettings extends Pick<UpRequest, 'links' | 'timeScale'> {
  readonly runtime: string;
  readonly placement: PlacementSettings;
  readonly compose?: ComposeSettings | undefined;
  readonly flags: Readonly<Record<string, unknown>>;
}

export interface StoppedCluster extends Required<ClusterRecord> {
  readonly name: string;
  readonly dir: string;
  readonly settings: UpSettings;
}

/** Returns flags or settings in the form that is stored: without passwords, and usable from any directory. */
export function toStoredForm<T extends UpSettings['flags']>(flags: T): T {
  const { compose, address } = flags as Partial<ComposeSettings>;
  return {
    ...flags,
    ...(compose && { compose: compose.map((file) => resolve(file)) }),
    ...(address && { address: redactAddresses(address) }),
    // The command runs only at the first start.
    setup: undefined,
  };
}

export async function findStoppedCluster(name: string): Promise<StoppedCluster | undefined> {
  const supervisor = await findSupervisor(name);
  supervisor?.close();
  const record = supervisor === undefined ? readStoppedRecord(clusterDir(name)) : undefined;
  if (record === undefined) return undefined;
  const dir = getStoppedDirectory(clusterDir(name));
  return { ...record, name, dir, settings: record.settings as UpSettings };
}

export function hasLocalData({ settings }: StoppedCluster): boolean {
  const { runtime, placement, compose } = settings;
  return runtime !== 'docker' && placement.hosts === undefined && compose === undefined;
}

/** Throws a `UserError` if the data is missing, or if one of the flags that the user has given contradicts it. */
export function checkResumable(stopped: StoppedCluster, given: UpSettings['flags']): void {
  const { name, dir, settings, state } = stopped;
  const down = `hermes cluster down${nameFlag(name)}`;
  if (hasLocalData(stopped) && !hasOwnData(dir))
    throw new UserError(
      `cluster ${name} has stopped, but its data is missing from ${dir}/data.`,
      `Restore the data, or remove the cluster with: ${down}`,
    );
  // Unlike the built-in store, a third-party system may have stored its ports with its data.
  const basePort = isReplica(state.target as TargetSpec) ? given['base-port'] : state.basePort;
  const earlier: UpSettings['flags'] = { ...settings.flags, name, 'base-port': basePort };
  const now = Object.entries(toStoredForm(given));
  const [flag] = now.find(([key, value]) => !isDeepStrictEqual(value, earlier[key])) ?? [];
  if (flag === undefined) return;
  throw new UserError(
    `cluster ${name} has stopped and still has its data, but --${flag} differs from its first start.`,
    `To resume it, omit --${flag}. To start a new cluster, choose another --name, or first run: ${down}`,
  );
}

/** Loads the target of a stopped cluster. If the user has repeated `address`, it supplies the password. */
export async function loadStoppedTarget(
  { name, dir, state }: StoppedCluster,
  address?: string,
): Promise<Target> {
  const spec = state.target as TargetSpec;
  if (spec.kind === 'url')
    return configureTarget(
      await loadUrlTarget({ ...spec.flags, ...(address && { address }) }),
      spec,
    );
  const secret =
    state.identity === undefined ? undefined : { ...newIdentity(), cluster: state.identity };
  const target = await restoreTarget(spec, secret);
  if (target === undefined)
    throw new UserError(
      `the target ${nameOfSpec(spec)} of the stopped cluster ${name} can no longer be loaded.`,
      `Restore its file. ${adviseOnAbandoning(dir)}`,
    );
  return target;
}

function adviseOnAbandoning(dir: string): string {
  return `To abandon the cluster and leave its data where it is: rm -r ${shellQuote(dir)}`;
}

/** Returns the request that reopens a stopped cluster. Without `basePort`, it takes any free ports. */
export async function restoreRequest(
  { name, dir, dataId, settings, state }: StoppedCluster,
  target: Target,
  basePort: number | undefined,
): Promise<UpRequest> {
  const { links, timeScale, placement, compose } = settings;
  // The new supervisor loads the target from its spec too.
  withSpec(target, state.target as TargetSpec);
  const resolved = compose ? composeRuntime(compose) : resolveRuntime(settings.runtime, placement);
  const { runtime } = await resolved.catch(({ message, hint = '' }: UserError) => {
    throw new UserError(message, `${hint} ${adviseOnAbandoning(dir)}`.trim());
  });
  const nodes = state.members.map(({ node }) => node);
  const record = { dataId, settings, state };
  return { name, runtime, why: 'as asked', nodes, basePort, links, timeScale, target, record };
}

/** Waits until the members serve. The cluster stays up if they do not, so that the other commands can repair it. */
export async function awaitResumed(
  supervisor: SupervisorClient,
  { name, nodes, left, layout, timeScale = 1 }: ClusterDescription,
  target: Target,
  signal: AbortSignal,
): Promise<void> {
  const failure = new AbortController();
  const timeoutMs = layout === undefined ? READY_TIMEOUT_MS : COMPOSE_TIMEOUTS_MS.ready;
  const timeout = AbortSignal.timeout(Math.ceil(timeoutMs * Math.max(1, timeScale)));
  const ready = async (node: NodeInfo, attempt: AbortSignal): Promise<void> => {
    try {
      await withStartCheck(target, supervisor).ready(node, attempt);
    } catch (error) {
      if ((await fetchStatus(target, node))?.state === 'left') return;
      const now = (await supervisor.call('describe', {})).nodes;
      if (now.some((each) => each.name === node.name && each.state === 'down'))
        failure.abort(new Error(`${node.name} has exited`));
      throw error;
    }
  };
  const deadline = AbortSignal.any([signal, failure.signal, timeout]);
  const members = clientNodes(nodes).filter((node) => !left.includes(node.name));
  try {
    await Promise.all(members.map((node) => untilReady({ ...target, ready }, node, deadline)));
    await untilSettled(target, members, deadline);
  } catch (error) {
    signal.throwIfAborted();
    const flag = nameFlag(name);
    throw new UserError(
      `cluster ${name} has resumed with its data, but ${((failure.signal.reason ?? error) as Error).message}.`,
      `The cluster keeps running. See hermes cluster status${flag} and hermes cluster logs${flag}`,
    );
  } finally {
    failure.abort();
  }
}
