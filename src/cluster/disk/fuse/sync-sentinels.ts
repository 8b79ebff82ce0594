/**
 * Reveals `sync(2)` and `syncfs(2)`, which the kernel does not pass to an ordinary FUSE server. It does write back the
 * dirty pages of the mount, so the agent keeps a page of a hidden file dirty (`sync-watcher.ts`), and the server takes
 * its writeback for such a call.
 */
import { constants } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { PAGE } from '../fs/allocated-blocks.ts';
import type { FileSystem } from '../fs/file-system.ts';
import type { Inode } from '../fs/inode.ts';
import {
  encodeAttributes,
  encodeEntry,
  type FuseRequest,
  OK,
  OPCODE,
  type Response,
  struct,
} from './protocol.ts';

export const SENTINEL_NAMES = ['.hermes-sync-0', '.hermes-sync-1'];

/** Since Linux 7.0, `sync(2)` may return before the writeback has begun. */
const WRITEBACK_DELAY_MS = 100;

export class SyncSentinels {
  readonly #fs: FileSystem;
  readonly #notify: () => void;
  readonly #files: readonly Inode[];
  /** The number of writebacks after which the agent has not dirtied the page again yet. */
  #pending = 0;
  #hasSeenSync = false;

  /** `notify` tells the agent that its page has been written back. */
  constructor(fs: FileSystem, notify: () => void) {
    this.#fs = fs;
    this.#notify = notify;
    this.#files = SENTINEL_NAMES.map(() => {
      const file = fs.allocate(constants.S_IFREG | 0o600, { uid: 0, gid: 0 }, undefined, PAGE);
      file.links = 1;
      return file;
    });
  }

  /** Returns the response to a request about a sentinel, or undefined if the request is an ordinary one. */
  intercept(request: FuseRequest): Response | undefined {
    if (request.opcode === OPCODE.lookup && request.inodeId === this.#fs.root.id) {
      const file = this.#files[SENTINEL_NAMES.indexOf(request.names(0)[0])];
      return file && encodeEntry(file);
    }
    const file = this.#files.find(({ id }) => id === request.inodeId);
    if (file === undefined) return undefined;
    switch (request.opcode) {
      case OPCODE.write:
        // The agent clears the first byte of a page before it writes the page back itself.
        if (request.body[40] !== 0) this.#recordSync();
        return struct([], [request.u32(16), 0]);
      case OPCODE.setattr:
        // The page is dirty again. A call in the meantime would have gone unnoticed, so all changes up to now count.
        this.#fs.syncAll();
        this.#pending -= 1;
        return encodeAttributes(file);
      case OPCODE.fsync:
        return OK;
      default:
        return undefined;
    }
  }

  /** Waits until the calls that have returned have taken effect. */
  async settle(mayBeLate: boolean): Promise<void> {
    if (mayBeLate && this.#hasSeenSync) await sleep(WRITEBACK_DELAY_MS);
    while (this.#pending > 0) await sleep(1);
    this.#hasSeenSync = false;
  }

  #recordSync(): void {
    this.#pending += 1;
    this.#hasSeenSync = true;
    this.#notify();
  }
}
