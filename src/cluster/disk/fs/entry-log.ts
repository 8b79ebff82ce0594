/** Records the changes to directories that have not been synced, so that a power loss can revert them. */
import type { Inode } from './inode.ts';

/** A directory entry. Without an inode, the name does not exist. */
export type Entry = readonly [directory: Inode, name: string, inode: Inode | undefined];

/** An atomic change, such as a rename. */
export interface EntryChange {
  readonly time: number;
  /** The affected entries as they were before the change. */
  readonly previous: readonly Entry[];
  /** Syncing any of these directories commits the change. */
  readonly directories: ReadonlySet<Inode>;
}

export class EntryLog {
  #changes: EntryChange[] = [];
  readonly #discard: (change: EntryChange) => void;

  /** `discard` is called for each change that leaves the log. */
  constructor(discard: (change: EntryChange) => void) {
    this.#discard = discard;
  }

  get changes(): readonly EntryChange[] {
    return this.#changes;
  }

  append(change: EntryChange): void {
    this.#changes.push(change);
  }

  /** Commits changes, oldest first, for as long as they satisfy the condition. */
  commitWhile(condition: (change: EntryChange) => boolean): void {
    while (this.#changes[0] !== undefined && condition(this.#changes[0]))
      this.#discard(this.#changes.shift() as EntryChange);
  }

  /**
   * Commits the changes to a directory. A change that involves two directories commits everything before it, as a
   * journal would. Otherwise a synced file could move to a directory whose creation is later reverted.
   */
  commitDirectory(directory: Inode): void {
    const barrier = this.#changes.findLastIndex(
      ({ directories }) => directories.size > 1 && directories.has(directory),
    );
    this.#changes = this.#changes.filter((change, index) => {
      const commits = index <= barrier || change.directories.has(directory);
      if (commits) this.#discard(change);
      return !commits;
    });
  }
}
