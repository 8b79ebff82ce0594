/** Names the requests that change a file system, so that the same operation of a program has the same name in every run. */
import type { FileSystem } from '../fs/file-system.ts';
import { type Inode, walk } from '../fs/inode.ts';
import { FUSE_WRITE_CACHE, type FuseRequest, OPCODE, SET } from './protocol.ts';

/** The requests that change a directory, each with the offset of the entry's name in its body. */
const ENTRY_CHANGES = new Map<number, readonly [change: string, offset: number]>([
  [OPCODE.create, ['creation', 16]],
  [OPCODE.mkdir, ['creation', 8]],
  [OPCODE.symlink, ['creation', 0]],
  [OPCODE.link, ['link', 8]],
  [OPCODE.unlink, ['removal', 0]],
  [OPCODE.rmdir, ['removal', 0]],
  [OPCODE.rename, ['rename', 8]],
  [OPCODE.rename2, ['rename', 16]],
]);

/** Any other word is presumably a counter, a hexadecimal digit or random. */
const ORDINARY_WORD = /^(?![a-f]$)(?:[a-z]+|[A-Z]+|[a-z]*(?:[A-Z][a-z]{2,})+)$/;
/** A name with a counter, such as `logfile0`. */
const NUMBERED_WORD = /^(?![a-f\d]+$)([a-z]{4,})\d+$/;
/** `mkstemp` appends six random characters to a name such as `server.conf`, and they sometimes look like a word. */
const TEMPORARY_SUFFIX = /(?<=\.[^./]+\.)[a-z\d]{6}$/i;
/** A UUID is masked as a whole, because a part of it that has no digits would look like a word. */
const UUID = /[a-f\d]{8}(?:-[a-f\d]{4}){3}-[a-f\d]{12}/gi;
/** A hexadecimal counter may have no digits, as in `log.ae`. `db` is exempt, because it is a common extension. */
const HEXADECIMAL_EXTENSION = /(?<=\.)(?!db$)[a-f]+$/;

type Changes = WeakMap<Inode, string | undefined>;

export class OperationNames {
  readonly #fs: FileSystem;
  /** The names under which the node has written and synced files since it started. A recycled log segment gets a new one. */
  #written: Changes;
  #synced: Changes;
  readonly #lastChanges = new WeakMap<Inode, string>();

  /** The node is already running, so it may have written and synced any existing file. */
  constructor(fs: FileSystem) {
    const files = Array.from(walk(fs.root), ([, inode]) => [inode, inode.location?.name] as const);
    this.#fs = fs;
    this.#written = new WeakMap(files);
    this.#synced = new WeakMap(files);
  }

  /** Starts a new incarnation of the node, whose first write and sync of each file are operations of their own. */
  restart(): void {
    this.#written = new WeakMap();
    this.#synced = new WeakMap();
  }

  /** Returns undefined for a request that is not an operation. */
  name(request: FuseRequest): string | undefined {
    const { opcode, inodeId } = request;
    const inode = this.#fs.findInode(inodeId);
    if (inode === undefined) return undefined;
    const entryChange = ENTRY_CHANGES.get(opcode);
    if (entryChange !== undefined) {
      const [change, offset] = entryChange;
      this.#lastChanges.set(inode, change);
      return `${change} of ${toPattern(`${formatDirectory(inode)}${request.names(offset)[0]}`)}`;
    }
    if (opcode === OPCODE.fsyncdir) {
      const change = this.#lastChanges.get(inode);
      return `directory sync of ${toPattern(formatDirectory(inode)) || './'}${change ? ` after a ${change}` : ''}`;
    }
    const change = this.#nameFileChange(request, inode);
    return change && `${change} ${toPattern(formatPath(inode))}`;
  }

  #nameFileChange(request: FuseRequest, file: Inode): string | undefined {
    switch (request.opcode) {
      case OPCODE.write:
        // The kernel writes mapped pages by itself, and a process cannot exit until it has.
        if (request.u32(20) & FUSE_WRITE_CACHE) return undefined;
        return markFirst('write to', this.#written, file);
      case OPCODE.fsync:
        return markFirst('sync of', this.#synced, file);
      case OPCODE.fallocate:
        return 'allocation of';
      case OPCODE.setattr:
        return request.u32(0) & SET.size ? 'truncation of' : undefined;
      default:
        return undefined;
    }
  }
}

function markFirst(change: string, changed: Changes, file: Inode): string {
  const name = file.location?.name;
  if (changed.has(file) && changed.get(file) === name) return change;
  changed.set(file, name);
  return `first ${change}`;
}

function formatPath({ location }: Inode): string {
  return location === undefined ? '' : `${formatDirectory(location.directory)}${location.name}`;
}

function formatDirectory(directory: Inode): string {
  return directory.location === undefined ? '' : `${formatPath(directory)}/`;
}

/** Replaces the counters and random words of a path with `*`, and any byte that is not printable ASCII with `?`. */
export function toPattern(path: string): string {
  return path
    .replace(UUID, '*')
    .replace(TEMPORARY_SUFFIX, '*')
    .replace(HEXADECIMAL_EXTENSION, '*')
    .replace(/[a-z\d]+/gi, maskWord)
    .replace(/\*(?:[-_.]+\*)+/g, '*')
    .replace(/[^ -~]/g, '?');
}

function maskWord(word: string): string {
  return ORDINARY_WORD.test(word) ? word : `${NUMBERED_WORD.exec(word)?.[1] ?? ''}*`;
}
