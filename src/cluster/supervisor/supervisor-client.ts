/** Finds, starts and calls supervisors, and cleans up after crashed ones. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, renameSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { extname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { followCredentials } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { makeDirectory } from '../../history/make-directory.ts';
import { Rpc } from '../control/rpc.ts';
import { lastLines } from '../local/node-process.ts';
import {
  adviseOnStopped,
  hasRecord,
  listStoppedClusters,
  markStopped,
} from '../state/cluster-record.ts';
import { removeClusterDirectory } from '../state/data-directory.ts';
import { describeSavedData, getStartScript, moveDataAside } from '../state/saved-data.ts';
import { clusterDir, clusterNames, FILES, makeStateRoot } from '../state/state-directory.ts';
import { StateCopy, type StateEntries } from '../target/target-state.ts';
import { withTimeout } from '../../base/timers.ts';
import type { ControlCalls, ClusterDescription, SupervisorConfig } from './supervisor-config.ts';

/** A directory younger than this that has no listener belongs to a supervisor that is still starting. */
const STARTUP_GRACE_MS = 2_000;
const START_TIMEOUT_MS = 30_000;
const CALLS_WITH_NODES = new Set<keyof ControlCalls>(['describe', 'prepare', 'add', 'refound']);

export class SupervisorClient extends Rpc<ControlCalls> {
  /** The cluster name. */
  readonly name: string;
  readonly #clusterState: StateCopy;

  constructor(name: string, socket: Socket) {
    const state = new StateCopy((key, value) => store(key, value));
    // The supervisor's only call sends the target's state.
    super(socket, socket, (_, entries) => state.replace(entries as StateEntries));
    const store = (key: string, value: string): Promise<void> =>
      this.call('setState', { name: key, value });
    this.name = name;
    this.#clusterState = state;
  }

  /** Gives the nodes in a response this connection's copy of the target's state, which JSON does not carry. */
  override async call<K extends keyof ControlCalls>(
    op: K,
    args: ControlCalls[K]['args'],
  ): Promise<ControlCalls[K]['result']> {
    const result = await super.call(op, args);
    const nodes = op === 'describe' ? (result as ClusterDescription).nodes : [result].flat();
    if (CALLS_WITH_NODES.has(op))
      for (const node of nodes) Object.assign(node as object, { clusterState: this.#clusterState });
    return result;
  }
}

/** Connects to a cluster's supervisor, if it is running. A crashed one's cluster is marked as stopped or removed. */
export async function findSupervisor(name: string): Promise<SupervisorClient | undefined> {
  const dir = clusterDir(name);
  for (;;) {
    const socket = await dial(FILES.control(dir));
    if (socket !== undefined) return new SupervisorClient(name, socket);
    if (!existsSync(dir)) return undefined;
    const changedAt = statSync(dir, { throwIfNoEntry: false })?.ctimeMs ?? 0;
    if (Date.now() - changedAt > STARTUP_GRACE_MS) break;
    await sleep(50);
  }
  if (hasRecord(dir)) markStopped(dir);
  // HERMES_STATE may contain unrelated directories, which must not be removed.
  else if (existsSync(FILES.control(dir)) || existsSync(FILES.holderLog(dir)))
    removeCrashed(name, dir);
  return undefined;
}

/** The builds up to `fb6e737b` wrote no record, and marked the data that they would keep with its start script. */
function removeCrashed(name: string, dir: string): void {
  if (existsSync(getStartScript(join(dir, 'data')))) {
    const saved = describeSavedData(moveDataAside(dir));
    process.stderr.write(`cluster ${name} stopped unexpectedly; ${saved}\n`);
  }
  removeClusterDirectory(dir);
}

/** Connects to a cluster's supervisor. If it is not running, throws a `UserError` that lists the running clusters. */
export async function requireSupervisor(name: string): Promise<SupervisorClient> {
  const supervisor = await findSupervisor(name);
  if (supervisor !== undefined) return supervisor;
  if (listStoppedClusters().includes(name))
    throw new UserError(
      `cluster ${name} has stopped, and still has its data.`,
      adviseOnStopped(name),
    );
  const others = (await listClusters()).map((cluster) => cluster.name);
  throw new UserError(
    `no cluster named "${name}" is running.`,
    others.length === 0
      ? 'Start one with: hermes cluster up'
      : `Running: ${others.join(', ')} (choose with --name).`,
  );
}

/** Returns every running cluster, and cleans up after crashed supervisors. */
export async function listClusters(): Promise<ClusterDescription[]> {
  const descriptions = await Promise.all(
    clusterNames().map(async (name) => {
      const supervisor = await findSupervisor(name).catch(() => undefined);
      const description = await supervisor?.call('describe', {}).catch(() => undefined);
      supervisor?.close();
      return description;
    }),
  );
  return descriptions.filter((description) => description !== undefined);
}

/** A supervisor that this process started. */
export interface OwnedSupervisor {
  readonly client: SupervisorClient;
  /** Closes the supervisor's stdin, which makes it exit unless `keep` was called. */
  end(): void;
  /** Closes the supervisor's stdin and lets this process exit before the supervisor. `keep` must be called first. */
  release(): void;
  /** Resolves when the supervisor exits, with a suffix such as ` (SIGKILL)`, or an empty string after a clean exit. */
  readonly gone: Promise<string>;
}

/**
 * Starts a supervisor that exits with this process. Throws a `UserError` if a cluster of this name is running, or an
 * `Error` with the supervisor's log if it fails to start.
 */
export async function startSupervisor(config: SupervisorConfig): Promise<OwnedSupervisor> {
  makeStateRoot();
  const running = await findSupervisor(config.name);
  if (running !== undefined) {
    running.close();
    throw nameTakenError(config.name);
  }
  if (!removeEmpty(config.dir))
    throw new UserError(
      `${config.dir} already exists and does not belong to a cluster.`,
      'Choose another cluster name, or set HERMES_STATE to another directory.',
    );
  const entry = fileURLToPath(new URL(`./main${extname(import.meta.url)}`, import.meta.url));
  if (!config.logDir.startsWith(config.dir)) makeDirectory(config.logDir);
  const logFile = `${config.dir}.log`;
  const log = openSync(logFile, 'w', 0o600);
  const child = spawn(process.execPath, [entry], {
    detached: true,
    stdio: ['pipe', 'pipe', log],
    cwd: '/',
  });
  closeSync(log);
  child.stdin?.on('error', () => {});
  child.stdin?.write(`${JSON.stringify(config)}\n`);
  const unfollow = followCredentials((form) => child.stdin?.write(`${JSON.stringify(form)}\n`));
  child.stdin?.once('close', unfollow);
  const gone = once(child, 'exit').then(
    ([code, signal]) => (code === 0 ? '' : ` (${signal ?? `code ${code}`})`),
    ({ message }: Error) => ` (${message})`,
  );
  try {
    const failure = await waitUntilListening(child, gone);
    if (failure === 'EEXIST' || failure === 'ENOENT') throw nameTakenError(config.name);
    if (failure !== undefined) {
      const text = lastLines(logFile).join('\n');
      throw new Error(
        `the cluster's supervisor did not start: ${failure}${text && `; its log says: ${text}`}`,
      );
    }
    const socket = await dial(FILES.control(config.dir));
    if (socket === undefined)
      throw new Error('the supervisor is not listening on its control socket');
    renameSync(logFile, FILES.holderLog(config.dir));
    return {
      client: new SupervisorClient(config.name, socket),
      end: () => void child.stdin?.end(),
      release: () => detach(child),
      gone,
    };
  } catch (error) {
    child.stdin?.end();
    rmSync(logFile, { force: true });
    throw error;
  }
}

/** Returns the last lines of a supervisor's log, or none if the log is missing. */
export function readLogTail(name: string): readonly string[] {
  return lastLines(FILES.holderLog(clusterDir(name))).filter((line) => line !== '');
}

function detach(child: ChildProcess): void {
  child.stdin?.end();
  for (const pipe of [child.stdin, child.stdout]) (pipe as Socket).unref();
  child.unref();
}

/** Resolves when the supervisor reports that it is listening, or with the reason why it is not. */
async function waitUntilListening(
  child: ChildProcess,
  gone: Promise<string>,
): Promise<string | undefined> {
  const lines = createInterface({ input: child.stdout as Socket });
  const reported = once(lines, 'line').then(
    ([line]) => (JSON.parse(line) as { error?: string }).error,
  );
  const exited = gone.then((status) => `it exited${status}`);
  const timeout = (): Error => new Error(`it was not ready within ${START_TIMEOUT_MS / 1000} s`);
  return withTimeout(START_TIMEOUT_MS, Promise.race([reported, exited]), timeout).catch(
    ({ message }: Error) => message,
  );
}

function nameTakenError(name: string): UserError {
  const nameFlag = name === 'default' ? '' : ` --name ${name}`;
  return new UserError(
    `a cluster "${name}" is already running.`,
    `To inspect it: hermes cluster status${nameFlag}. To stop it: hermes cluster down${nameFlag}. To start a second one, use --name OTHER.`,
  );
}

function dial(path: string): Promise<Socket | undefined> {
  const socket = connect(path);
  return once(socket, 'connect').then(
    () => socket,
    () => undefined,
  );
}

/** Removes the directory if it is empty. Returns false if it is not. */
function removeEmpty(dir: string): boolean {
  try {
    rmdirSync(dir);
  } catch {
    return !existsSync(dir);
  }
  return true;
}
