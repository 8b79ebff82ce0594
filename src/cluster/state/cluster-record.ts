/**
 * The record from which a cluster of `hermes cluster up` resumes. While it exists, the cluster's data is never removed.
 * Without a supervisor, the cluster's directory waits in `STATE/.stopped`. The next supervisor moves it back, which only one
 * can do.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileError } from '../../base/file-error.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { FILES, stateRoot } from './state-directory.ts';

export interface ClusterRecord {
  /** A random id that names the cluster's volumes, or its directories on other hosts. */
  readonly dataId: string;
  /** The choices of `hermes cluster up`, which only that command interprets. */
  readonly settings: object;
  /** It is absent until the first start has succeeded. */
  readonly state?: ClusterState;
}

export interface ClusterState {
  /** The `TargetSpec`. */
  readonly target: object;
  /** The value of `NodeInfo.cluster`. The secret of the peers is not stored, because all of them can get a new one. */
  readonly identity?: string | undefined;
  readonly password?: string | undefined;
  /** The entries of `NodeInfo.clusterState`. */
  readonly targetState?: [name: string, value: string][];
  readonly basePort: number;
  readonly nextId: number;
  readonly founders: readonly NodeName[];
  readonly left: readonly NodeName[];
  readonly members: readonly RecordedMember[];
}

export interface RecordedMember {
  readonly node: NodeName;
  readonly ports: readonly number[];
  readonly host: string;
  readonly peerPort: number;
  /** The ports of the link proxies through which the member reaches its peers. */
  readonly proxyPorts: Readonly<Record<NodeName, number>>;
}

const STOPPED = '.stopped';

export function getStoppedDirectory(clusterDir: string): string {
  return join(dirname(clusterDir), STOPPED, basename(clusterDir));
}

export function hasRecord(dir: string): boolean {
  return existsSync(FILES.record(dir));
}

export function writeRecord(dir: string, record: ClusterRecord): void {
  const path = FILES.record(dir);
  try {
    writeFileSync(`${path}.new`, JSON.stringify(record), { mode: 0o600, flush: true });
    renameSync(`${path}.new`, path);
  } catch (error) {
    throw fileError(path, 'written', error);
  }
}

/** Returns the record of a stopped cluster, if there is one. Throws a `UserError` if it is damaged. */
export function readStoppedRecord(clusterDir: string): Required<ClusterRecord> | undefined {
  return readRecord(getStoppedDirectory(clusterDir));
}

export function readRecord(dir: string): Required<ClusterRecord> | undefined {
  if (!hasRecord(dir)) return undefined;
  try {
    return JSON.parse(readFileSync(FILES.record(dir), 'utf8')) as Required<ClusterRecord>;
  } catch {
    throw new UserError(
      `${FILES.record(dir)} cannot be read, so its cluster cannot be resumed.`,
      `Move ${shellQuote(dir)} elsewhere, which keeps the data in it.`,
    );
  }
}

export function listStoppedClusters(): string[] {
  const root = join(stateRoot(), STOPPED);
  return existsSync(root) ? readdirSync(root).filter((name) => hasRecord(join(root, name))) : [];
}

export function markStopped(clusterDir: string): void {
  const stopped = getStoppedDirectory(clusterDir);
  mkdirSync(dirname(stopped), { recursive: true, mode: 0o700 });
  try {
    renameSync(clusterDir, stopped);
  } catch (error) {
    // Another command may have been faster.
    if (existsSync(clusterDir)) throw error;
  }
}

/** Moves a stopped cluster's directory back, and removes the sockets and faults of its previous supervisor. */
export function claimStopped(clusterDir: string): void {
  renameSync(getStoppedDirectory(clusterDir), clusterDir);
  for (const entry of readdirSync(clusterDir, { withFileTypes: true }))
    if (entry.isSocket()) rmSync(join(clusterDir, entry.name));
  rmSync(FILES.faults(clusterDir), { force: true });
}

/** Returns the advice for a cluster that has stopped. */
export function adviseOnStopped(name: string): string {
  const flag = name === 'default' ? '' : ` --name ${name}`;
  return `To resume it: hermes cluster up${flag}. To remove it: hermes cluster down${flag}`;
}
