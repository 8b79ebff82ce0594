/**
 * Starts a cluster in steps: supervisor, network, processes, readiness and set-up. If a step fails or times out, or the
 * caller aborts, everything is torn down before the error is thrown.
 */
import { resolve } from 'node:path';
import { randomBytes, randomInt } from 'node:crypto';
import { setLongTimeout, withTimeout } from '../base/timers.ts';
import { aborted } from '../base/aborted.ts';
import { targetError } from '../base/client-error.ts';
import { fromKeys } from '../base/from-keys.ts';
import { given } from '../base/given.ts';
import { plural } from '../base/format.ts';
import type { NodeName } from '../base/operation.ts';
import { exportSecrets, redactArguments, rememberSecrets } from '../base/secrets.ts';
import { UserError } from '../base/user-error.ts';
import type { NodeInfo } from './target/node-info.ts';
import type { RuntimeOptions, Timing } from './runtime.ts';
import type { System } from './system.ts';
import type { Target } from './target.ts';
import { withStartCheck } from './after-start.ts';
import { ClusterSystem } from './cluster-system.ts';
import type { SupervisorConfig } from './supervisor/supervisor-config.ts';
import {
  requireSupervisor,
  startSupervisor,
  type SupervisorClient,
} from './supervisor/supervisor-client.ts';
import { clusterDir, FILES } from './state/state-directory.ts';
import { buildNodeCommands, describeServers } from './target/node-commands.ts';
import { reportsPortInUse } from './port-in-use.ts';
import { getFramesSpec, getSecret, getSpec } from './target/target-spec.ts';
import type { Command, Programs } from './driver.ts';
import { clientNodes, findNode } from './find-node.ts';
import { withoutClosedDisks } from './capabilities.ts';
import { parseDeclaredExits } from './exits/declared-exits.ts';
import { EarlyExitError, NotReadyError } from './start-errors.ts';
import { setUp, SharedSetupError, tearDown, withDefaultTeardown } from './target-hooks.ts';
import { type OnWait, untilReady, watchRetries } from './until-ready.ts';
import { isThirdParty } from '../base/deployment-facts.ts';

/** The timeout of each startup step in milliseconds. The timeouts are generous because the machine may be busy. */
const STEP_TIMEOUTS_MS = { network: 30_000, start: 30_000, ready: 60_000 };
/** How long a starting Compose project may reject the login, because a script may still be creating the user. */
const LOGIN_GRACE_MS = 10_000;
/** The number of start attempts when a port turns out to be in use. */
const MAX_ATTEMPTS = 3;
const RECOVERY_TIMEOUT_MS = 30_000;
const STATUS_TIMEOUT_MS = 1_000;

/** The settings with which a kind of cluster starts. */
export interface StartupSettings extends Pick<
  SupervisorConfig,
  'driver' | 'options' | 'location' | 'layout'
> {
  /** The name of the first step, if it does more than create a network. */
  readonly firstPhase?: string;
  readonly timeoutsMs?: typeof STEP_TIMEOUTS_MS;
}

type ProbedSettings = StartupSettings &
  Pick<SupervisorConfig, 'runtime' | 'capabilities' | 'noPacketsReason'>;

/** Starts a cluster. On failure, throws a `UserError` that names the node and the step. */
export async function openCluster(
  settings: ProbedSettings,
  target: Target,
  options: RuntimeOptions,
  onPhase: (phase: string, detail?: string) => void,
  signal: AbortSignal,
): Promise<ClusterSystem> {
  const { name, nodes, basePort, links, disks, regions, seed, watchesWrites, timeScale } = options;
  const dir = clusterDir(name);
  const { detached, record } = options;
  const password = record?.state?.password ?? choosePassword(target, settings);
  rememberSecrets({ ...process.env, CLUSTER_PASSWORD: password });
  const spec = getSpec(target);
  const hasStartHook = target.afterStart !== undefined;
  if (hasStartHook && spec.kind === 'other')
    throw new UserError(
      `the target ${target.name} was given as an object, so the cluster's supervisor cannot run its afterStart().`,
      'Export the target from a file, and pass the path of that file.',
    );
  if (spec.kind === 'module') redactArguments(spec.args ?? []);
  const config = {
    ...settings,
    name,
    dir,
    nodes,
    basePort,
    links,
    disks,
    regions,
    seed,
    watchesWrites,
    timeScale,
    detached,
    record,
    ports: settings.layout === undefined ? target.ports : undefined,
    // The path must be absolute, because the supervisor has a different working directory.
    logDir: resolve(options.logDir ?? FILES.logs(dir)),
    capabilities: withoutClosedDisks(settings.capabilities, target, disks),
    dataFiles: target.dataFiles,
    hasUpgrade: options.upgrade !== undefined,
    hasFaultPoints: !isThirdParty(target),
    hasStartHook,
    mayExit: parseDeclaredExits(target.mayExit),
    frames: getFramesSpec(target),
    target: spec,
    secret: getSecret(target),
    password,
    maskedValues: exportSecrets(),
  };
  for (let attempt = 1; ; attempt++) {
    const skipBlocks = attempt === 1 ? 0 : randomInt(1, 40);
    try {
      return await open({ ...config, skipBlocks }, target, options, onPhase, signal);
    } catch (error) {
      // Another process may take a port between the time when it was chosen and the time when it is bound.
      const { message, hint = '' } = error as UserError;
      const mayRetry = reportsPortInUse(basePort === undefined ? `${message}\n${hint}` : hint);
      if (!mayRetry || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}

/** The servers of a user's deployment have their own password. */
function choosePassword(
  { passwordVariable }: Target,
  { layout }: StartupSettings,
): string | undefined {
  if (passwordVariable === undefined) return undefined;
  return layout === undefined ? randomBytes(16).toString('hex') : process.env[passwordVariable];
}

/**
 * Attaches to a running cluster as a `System` whose `stop` leaves it running. `run` is the key prefix for its clients, and
 * `stop` removes the data of that run.
 */
export async function attachCluster(
  name: string,
  baseTarget: Target,
  timing: Timing = {},
  run?: string,
  isolatesRuns = false,
): Promise<ClusterSystem> {
  const client = await requireSupervisor(name);
  const { nodes, left, capabilities, layout, startupMs } = await client.call('describe', {});
  await client.call('events', {});
  // In a Compose project, each run creates its own tables. Another cluster has been set up already.
  const needsSetup = run !== undefined && (layout !== undefined || isolatesRuns);
  const isShared = needsSetup && layout === undefined;
  const all = clientNodes(nodes).map((node) => ({
    ...node,
    ...given({ run, sharedWith: isShared ? node.run : undefined }),
  }));
  // Without a `setup` of this run, `teardown` could remove the tables that later runs need.
  const { teardown: _, ...withoutTeardown } = baseTarget;
  const target = withDefaultTeardown(needsSetup ? baseTarget : withoutTeardown);
  const infos = await listMembers(target, all, left);
  if (needsSetup)
    await setUp(target, infos).catch((error: unknown) => {
      client.close();
      throw error;
    });
  return new ClusterSystem({
    client,
    own: undefined,
    target,
    infos,
    capabilities,
    startupMs,
    ...timing,
    ...(run !== undefined && target.teardown && { teardown: () => tearDown(target, infos) }),
  });
}

/** Omits the nodes that have left. The supervisor lists only those that it stopped, and a restarted one reports it itself. */
async function listMembers(
  target: Target,
  infos: readonly NodeInfo[],
  stopped: readonly NodeName[],
): Promise<NodeInfo[]> {
  const hasLeft = async (info: NodeInfo): Promise<boolean> =>
    stopped.includes(info.name) ||
    (await target.status?.(info, AbortSignal.timeout(STATUS_TIMEOUT_MS)))?.state === 'left';
  const left = await Promise.all(infos.map((info) => hasLeft(info).catch(() => false)));
  return infos.filter((_, i) => !left[i]);
}

/** One run's connection to a cluster that other runs use too. `stop` leaves the cluster and the run's data. */
export interface SharedSystem extends System {
  removeData(): Promise<readonly string[]>;
}

/** Sets up another run on a cluster that this process has started. The run that started it is not set up again. */
export async function shareCluster(
  name: string,
  target: Target,
  timing: Timing,
  run: string,
  direct = false,
): Promise<SharedSystem> {
  const client = await requireSupervisor(name);
  try {
    const { nodes, capabilities, layout, startupMs } = await client.call('describe', {});
    await client.call('events', {});
    const infos = clientNodes(nodes)
      .map((node) => (run === name ? node : { ...node, run, sharedWith: node.run }))
      .map((node) => (direct ? withOwnAddresses(node) : node));
    if (run !== name)
      await setUp(target, infos).catch((error: UserError) => {
        throw target.isolatesRuns === true ? new SharedSetupError(error) : error;
      });
    if (capabilities.power === true && target.setup !== undefined) await client.call('flush', {});
    const options = {
      client,
      own: undefined,
      target,
      queuesLogins: true,
      infos,
      capabilities,
      startupMs,
      ...timing,
    };
    return Object.assign(new ClusterSystem(options), {
      removeData: () =>
        layout?.kubernetes?.existing
          ? healAndTearDown(client, target, infos)
          : tearDown(target, infos),
    });
  } catch (error) {
    client.close();
    throw error;
  }
}

function withOwnAddresses(node: NodeInfo): NodeInfo {
  const places = node.places?.map((place) => ({ ...place, outside: place.host }));
  return { ...node, host: node.listen.host, port: node.listen.port, ...(places && { places }) };
}

async function open(
  config: SupervisorConfig & StartupSettings,
  baseTarget: Target,
  options: RuntimeOptions,
  onPhase: (phase: string, detail?: string) => void,
  signal: AbortSignal,
): Promise<ClusterSystem> {
  const count = options.nodes.length;
  const { layout, timeoutsMs: timeouts = STEP_TIMEOUTS_MS } = config;
  const timeScale = Math.max(1, options.timeScale || 1);
  const isExisting = layout?.kubernetes?.existing === true;
  const target = isExisting ? withDefaultTeardown(baseTarget) : baseTarget;
  let mayHaveData = false;
  onPhase(config.firstPhase ?? `network for ${plural(count, 'node')} ${config.location}`);
  const supervisor = await startSupervisor(config);
  let system: ClusterSystem | undefined;
  using abortedPromise = aborted(signal);
  abortedPromise.catch(() => {});
  try {
    const { client } = supervisor;
    await client.call('events', {});
    const prepared = client.call('prepare', {});
    const all = await runStep(timeouts.network, 'creating the network', abortedPromise, prepared);
    const infos = clientNodes(all);
    system = new ClusterSystem({
      client,
      own: supervisor,
      target,
      infos,
      capabilities: config.capabilities,
      clientTimeoutMs: options.clientTimeoutMs,
      timeScale,
      reconfigure(usesDefaults) {
        const next = (usesDefaults && options.defaults) || target;
        return client.call('reconfigure', {
          programs: buildPrograms(next, all),
          target: getSpec(next),
        });
      },
      ...(isExisting && {
        teardown: async () => (mayHaveData ? healAndTearDown(client, target, infos) : []),
      }),
    });
    if (config.record?.state !== undefined) {
      if (!options.detached) return system;
      await runStep(
        timeouts.start,
        'starting the nodes',
        abortedPromise,
        client.call('resume', {}),
      );
      await system.keep();
      return system;
    }
    const noun = layout === undefined ? 'replica' : 'service';
    const phase = `${plural(count, noun)} serving`;
    onPhase(phase);
    const stop = Promise.race([abortedPromise, rejectOnExit(system)]);
    stop.catch(() => {});
    const announced = options.beforeStart?.({
      listNodes: async () => (await client.call('describe', {})).nodes,
      spawn: (node, argv, group) => client.call('spawn', { node, argv, group }),
    });
    await Promise.race([announced, stop]);
    const programs = layout === undefined || layout.processes ? buildPrograms(target, all) : {};
    if (layout === undefined && isThirdParty(target)) system.servers = describeServers(target, all);
    const upgrades = buildUpgrades(options, programs, infos);
    // A process may need the earlier ones, and two instances must not migrate their database at once.
    for (const nodes of layout?.processes?.ports.map(([node]) => [node]) ?? [undefined]) {
      const started = client.call('start', { nodes, programs, upgrades });
      await runStep(timeouts.start, `starting the ${noun}s`, stop, started);
      const awaited = nodes?.map((node) => findNode(all, node)) ?? infos;
      const onWait: OnWait = (reason) => onPhase(phase, reason);
      const readyMs = timeouts.ready * timeScale;
      const checked = withStartCheck(target, client);
      await waitUntilAllReady(checked, awaited, readyMs, config.logDir, stop, onWait);
    }
    system.startupMs = Math.round(system.nowNs() / 1e6);
    await Promise.race([client.call('recordStartup', { ms: system.startupMs }), stop]);
    if (options.preloadsTarget) await Promise.race([client.call('loadTarget', {}), stop]);
    mayHaveData = true;
    if (target.setup !== undefined) {
      onPhase('set-up');
      const onWait: OnWait = (reason) => onPhase('set-up', reason);
      await Promise.race([setUp(target, infos, undefined, onWait), stop]);
    }
    // Installers and set-up scripts often skip fsync, so the first power loss would otherwise destroy their work.
    if (config.disks === 'mounted')
      await runStep(timeouts.start, 'syncing the disks', stop, client.call('flush', {}));
    if (options.detached) await system.keep();
    return system;
  } catch (error) {
    if (system === undefined) {
      await supervisor.client.call('down', {}).catch(() => {});
      supervisor.client.close();
      supervisor.end();
      await supervisor.gone;
    } else await system.stop();
    throw error;
  }
}

/** A run may be aborted during a fault, and its data can be removed only once the nodes serve again. */
async function healAndTearDown(
  client: SupervisorClient,
  target: Target,
  infos: readonly NodeInfo[],
): Promise<string[]> {
  // If the connection is closed, the supervisor is already healing the run's faults.
  const { faults } = await client.call('describe', {}).catch(() => ({ faults: [] }));
  for (const { id } of faults) client.call('undo', { id }).catch(() => {});
  const deadline = AbortSignal.timeout(RECOVERY_TIMEOUT_MS);
  await Promise.allSettled(infos.map((info) => untilReady(target, info, deadline)));
  return tearDown(target, infos);
}

function buildPrograms(target: Target, infos: readonly NodeInfo[]): Record<NodeName, Programs> {
  const names = infos.map(({ name }) => name);
  try {
    return Object.fromEntries(
      infos.map((info) => [info.name, buildNodeCommands(target, info, names)]),
    );
  } catch (error) {
    throw targetError('program', error);
  }
}

/** Returns the command with which each node restarts on the new build. A service has no command of ours to keep. */
function buildUpgrades(
  { upgrade, nodes }: RuntimeOptions,
  programs: Readonly<Record<NodeName, Programs>>,
  infos: readonly NodeInfo[],
): Record<NodeName, Command> {
  if (upgrade === undefined) return {};
  const base = 'target' in upgrade ? buildPrograms(upgrade.target, infos) : programs;
  return fromKeys(nodes, (node) => ({
    command: '',
    args: [],
    ...base[node]?.again,
    ...('image' in upgrade && upgrade),
  }));
}

/** Rejects if a node or the supervisor exits before the cluster is up. */
function rejectOnExit(system: ClusterSystem): Promise<never> {
  return new Promise((_, reject) => {
    system.onEvent((event) => {
      if (event.type === 'gone') reject(new Error([event.text, ...event.log].join('\n  ')));
      if (event.type === 'exit') reject(new EarlyExitError(event));
    });
  });
}

async function waitUntilAllReady(
  target: Target,
  infos: readonly NodeInfo[],
  timeoutMs: number,
  logDir: string,
  stop: Promise<never>,
  onWait: OnWait,
): Promise<void> {
  const finished = new AbortController();
  watchRetries(finished.signal, onWait);
  const timer = setLongTimeout(() => finished.abort(), timeoutMs);
  const ready = infos.map((info) =>
    untilReady(target, info, finished.signal, LOGIN_GRACE_MS).catch((error: Error) => {
      if (error instanceof UserError) throw error;
      throw new NotReadyError(info.name, timeoutMs, error, logDir);
    }),
  );
  await Promise.race([Promise.all(ready), stop]).finally(() => {
    clearTimeout(timer);
    finished.abort();
  });
}

function runStep<T>(ms: number, step: string, stop: Promise<never>, work: Promise<T>): Promise<T> {
  const deadline = (): Error => new UserError(`${step} took longer than ${ms / 1000} s.`);
  return withTimeout(ms, Promise.race([work, stop]), deadline);
}
