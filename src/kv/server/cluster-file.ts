/**
 * `DATA/cluster` holds what a replica must not take from its flags or its peers again: the initial members, the identity
 * of the directory, and the identities of the peers' directories.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { nodeId } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { replaceFile } from './file-log.ts';
import { CLUSTER_FILE } from './identity.ts';

const ORIGINS = ['bootstrap', 'empty', 'upgrade'] as const;

/** The identity of a data directory. */
export interface Directory {
  readonly id: string;
  /** Whether its first start had `--bootstrap`, was an empty one without that flag, or found data without this file. */
  readonly origin: (typeof ORIGINS)[number];
}

/** The content of the file. A replica introduces itself with the same document, reduced to the entry of that peer. */
export interface ClusterRecord {
  readonly directory: Directory;
  /** It is absent until a directory of the origin `upgrade` has adopted them. */
  readonly initialMembers?: readonly NodeName[] | undefined;
  readonly peers: Readonly<Partial<Record<NodeName, Directory | undefined>>>;
}

/** Returns undefined if the file does not exist. Throws a `UserError` if it is corrupt. */
export async function readClusterFile(dir: string): Promise<ClusterRecord | undefined> {
  const path = join(dir, CLUSTER_FILE);
  const text = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
  if (text === undefined) return undefined;
  const record = parseClusterRecord(text);
  if (record !== undefined) return record;
  throw new UserError(
    `${path} does not contain a valid identity`,
    'Delete that file, and start the replica with the --peers and --acceptors of its first start.',
  );
}

export function writeClusterFile(dir: string, record: ClusterRecord): Promise<void> {
  // A damaged identity of a peer would make that healthy peer exit as a duplicate.
  const checksum = crc32(JSON.stringify(record));
  return replaceFile(dir, CLUSTER_FILE, `${JSON.stringify({ ...record, checksum })}\n`);
}

/** Returns undefined for an invalid document. Unknown fields are accepted, so that later releases can add some. */
export function parseClusterRecord(text: string): ClusterRecord | undefined {
  try {
    const { checksum, ...record } = JSON.parse(text) as ClusterRecord & { checksum?: number };
    const isValid =
      (checksum === undefined || checksum === crc32(JSON.stringify(record))) &&
      [record.directory, ...Object.values(record.peers)].every(isDirectory) &&
      (record.initialMembers === undefined || isNodeList(record.initialMembers));
    return isValid ? record : undefined;
  } catch {
    return undefined;
  }
}

function isDirectory(value: Directory | undefined): boolean {
  return typeof value?.id === 'string' && ORIGINS.includes(value.origin);
}

function isNodeList(names: readonly NodeName[]): boolean {
  const isName = (name: unknown): boolean => typeof name === 'string' && nodeId(name) !== undefined;
  return Array.isArray(names) && names.length > 0 && names.every(isName);
}
