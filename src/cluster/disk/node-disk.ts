/** Defines a driver's handle on a node's data directories. */
import type { DiskRequest, DiskResult } from '../../nemesis/disk-requests.ts';

/** With `mounted`, the directories are on hermes's FUSE file system. With `plain`, only `copy` and `damage` work. */
export type DiskMode = 'mounted' | 'plain';

/** A node's data directories. They stay open across restarts of the node. */
export interface NodeDisk {
  request(request: DiskRequest): Promise<DiskResult>;
  /** Unmounts the directories. It is safe to call this more than once. */
  close(): Promise<void>;
}
