/** Finds, starts and calls holders, and removes what dead ones left. */
import { spawn, type ChildProcess } from 'node:child_process';
import {
  closeSync,
  existsSync,
  openSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
} from 'node:fs';
import { connect, type Socket } from 'node:net';
import { extname } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { UserError } from '../../../base/user-error.ts';
import { makeFolder } from '../../../history/make-folder.ts';
import { Rpc } from '../control/rpc.ts';
import { removeClusterDirectory } from '../state/data-directory.ts';
import { clusterDir, clusterNames, FILES, makeStateRoot } from '../state/state-folder.ts';
import type { ControlCalls, Description, HolderConfig } from './holder-config.ts';

/** A folder without a listener that is younger than this belongs to a holder that is starting. */
const YOUNG_MS = 2_000;
const START_WITHIN_MS = 30_000;
/** How many of the last lines of a log are shown. */
const LAST_WORDS = 20;

export class HolderClient extends Rpc<ControlCalls> {
  /** Name of the cluster. */
  readonly name: string;

  constructor(name: string, socket: Socket) {
    super(socket, socket);
    this.name = name;
  }
}

/** The holder of a running cluster; undefined: there is none. What a dead one left is removed. */
export async function findHolder(name: string): Promise<HolderClient | undefined> {
  const dir = clusterDir(name);
  for (;;) {
    const socket = await dial(FILES.control(dir));
    if (socket !== undefined) return new HolderClient(name, socket);
    const age = ageMs(dir);
    if (age === undefined) return undefined;
    if (age > YOUNG_MS) break;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  // HERMES_STATE may name a folder that holds other things too: those are not ours to remove.
  if (!isClusters(dir)) return undefined;
  removeClusterDirectory(dir);
  return undefined;
}

/** The holder of a running cluster. Throws a `UserError` that says which clusters there are. */
export async function holderOf(name: string): Promise<HolderClient> {
  const holder = await findHolder(name);
  if (holder !== undefined) return holder;
  const others = (await listClusters()).map((cluster) => cluster.name);
  throw new UserError(
    `there is no cluster "${name}".`,
    others.length === 0
      ? 'Start one: hermes cluster up'
      : `Running: ${others.join(', ')} (choose with --name).`,
  );
}

/** Every running cluster. Removes what dead holders left. */
export async function listClusters(): Promise<Description[]> {
  const found = await Promise.all(
    clusterNames().map(async (name) => {
      const holder = await findHolder(name).catch(() => undefined);
      const description = await holder?.call('describe', {}).catch(() => undefined);
      holder?.close();
      return description;
    }),
  );
  return found.filter((description) => description !== undefined);
}

/** A holder that this process started. */
export interface OwnHolder {
  readonly client: HolderClient;
  /** Closes its stdin: the holder then ends, unless it was told to keep the cluster. */
  end(): void;
  /** Closes its stdin and lets this process end before the holder does. Call `keep` first. */
  release(): void;
  /** Resolves when its process has ended, with how: ` (SIGKILL)`, or nothing after a clean end. */
  readonly gone: Promise<string>;
  /** The last lines of its log, if that still exists. */
  lastWords(): readonly string[];
}

/**
 * Starts a holder, which ends when this process does. Throws a `UserError` if a cluster of this name
 * is running, an `Error` with the end of the holder's log if it does not start.
 */
export async function startHolder(config: HolderConfig): Promise<OwnHolder> {
  makeStateRoot();
  const running = await findHolder(config.name);
  if (running !== undefined) {
    running.close();
    throw nameTaken(config.name);
  }
  if (!removeEmpty(config.dir))
    throw new UserError(
      `${config.dir} is in the way: a folder that is no cluster's.`,
      'Choose another name for the cluster, or another place for clusters with HERMES_STATE.',
    );
  const entry = fileURLToPath(new URL(`./main${extname(import.meta.url)}`, import.meta.url));
  if (!config.logDir.startsWith(config.dir)) makeFolder(config.logDir);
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
  const gone = new Promise<string>((resolve) => {
    child.once('exit', (code, signal) =>
      resolve(code === 0 ? '' : ` (${signal ?? `code ${code}`})`),
    );
  });
  try {
    await firstWord(child, config.name, logFile);
    const socket = await dial(FILES.control(config.dir));
    if (socket === undefined) throw new Error('the holder does not answer on its control socket');
    renameSync(logFile, FILES.holderLog(config.dir));
    return {
      client: new HolderClient(config.name, socket),
      end: () => void child.stdin?.end(),
      release: () => letGo(child),
      lastWords: () => lastWordsOf(config.name),
      gone,
    };
  } catch (error) {
    child.stdin?.end();
    rmSync(logFile, { force: true });
    throw error;
  }
}

/** The last lines of a holder's log; empty: it wrote nothing, or its folder is gone. */
export function lastWordsOf(name: string): readonly string[] {
  try {
    const lines = readFileSync(FILES.holderLog(clusterDir(name)), 'utf8').split('\n');
    return lines.filter((line) => line !== '').slice(-LAST_WORDS);
  } catch {
    return [];
  }
}

function letGo(child: ChildProcess): void {
  child.stdin?.end();
  (child.stdin as Socket | null)?.unref();
  (child.stdout as Socket | null)?.unref();
  child.unref();
}

/** Waits for the line with which a holder says that it listens. */
async function firstWord(child: ChildProcess, name: string, logFile: string): Promise<void> {
  const said = await new Promise<{ listening?: boolean; error?: string }>((resolve) => {
    const fail = (error: string): void => resolve({ error });
    const timer = setTimeout(
      () => fail(`it was not up within ${START_WITHIN_MS / 1000} s`),
      START_WITHIN_MS,
    );
    child.once('error', (error) => fail(error.message));
    child.once('exit', (code, signal) => fail(`it ended (${signal ?? `code ${code}`})`));
    const lines = createInterface({ input: child.stdout as NonNullable<ChildProcess['stdout']> });
    lines.once('line', (line) => {
      clearTimeout(timer);
      resolve(JSON.parse(line) as { listening?: boolean; error?: string });
    });
  });
  if (said.listening === true) return;
  if (said.error === 'EEXIST') throw nameTaken(name);
  const log = readFileSync(logFile, 'utf8').trim();
  throw new Error(
    `the holder of the cluster did not start: ${said.error}${log === '' ? '' : `; it said: ${log}`}`,
  );
}

function nameTaken(name: string): UserError {
  const named = name === 'default' ? '' : ` --name ${name}`;
  return new UserError(
    `a cluster "${name}" is already running.`,
    `Look at it: hermes cluster status${named}. Stop it: hermes cluster down${named}. Another one beside it: --name OTHER.`,
  );
}

function dial(path: string): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once('connect', () => resolve(socket));
    socket.once('error', () => resolve(undefined));
  });
}

/** True: a holder worked in this folder. It made one of these files first of all. */
function isClusters(dir: string): boolean {
  return existsSync(FILES.control(dir)) || existsSync(FILES.holderLog(dir));
}

/** False: something is in the folder. */
function removeEmpty(dir: string): boolean {
  try {
    rmdirSync(dir);
  } catch {
    return !existsSync(dir);
  }
  return true;
}

/** Age of the folder; undefined: there is none. */
function ageMs(dir: string): number | undefined {
  try {
    return Date.now() - statSync(dir).ctimeMs;
  } catch {
    return undefined;
  }
}
