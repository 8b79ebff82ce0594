/**
 * Builds the guest's root file system from this machine's programs. It is an initramfs, because a disk would complete
 * requests at times that depend on the host. The same files always give the same bytes.
 */
import { createHash } from 'node:crypto';
import { existsSync, globSync, lstatSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { type TarEntry, withParents } from '../../cluster/docker/image/tar-entry.ts';
import {
  installedPackages,
  listPackageFiles,
} from '../../cluster/docker/image/installed-packages.ts';
import * as machine from '../../cluster/docker/image/machine-root.ts';
import { resolveParent } from '../../cluster/docker/image/shared-libraries.ts';
import { findTool, isTool } from '../../cluster/netns/tool.ts';
import { PROGRAM_EXIT } from './guest-failure.ts';
import { findKernel, type Kernel, readModules } from './host-programs.ts';

/** The whole image is held in the guest's memory, twice while it boots. */
const MAX_IMAGE_BYTES = 2 ** 30;
/** Every switch between processes flushes QEMU's caches, so timers that are this close expire together. */
const TIMER_SLACK_NS = 1_000_000;
/** The host's configuration may hold secrets, and test servers do not read it. Only the JVM needs its own. */
const HOST_CONFIGURATION = /^etc\/(?!alternatives\/|java|zookeeper\/)/;

const HERMES_FILES = ['package.json', 'bin/{library/*,*.cjs}', 'dist/**/*.{js,cjs}'];

export interface ImageContents {
  /** The directory of hermes' package. */
  readonly root: string;
  /** The Debian packages to copy, if they are installed. */
  readonly packages: readonly string[];
  /** Further files. Each has the same path in the guest, and brings its shared libraries. */
  readonly files: readonly string[];
}

export interface GuestImage {
  readonly kernel: Kernel;
  /** The hash of the kernel and the file system. */
  readonly sha256: string;
  readonly bytes: number;
  /** Yields the file system as a cpio archive. */
  archive(): Iterable<Uint8Array>;
}

/** Throws a `UserError` if a program is missing or the image is too large. */
export async function describeImage({ root, packages, files }: ImageContents): Promise<GuestImage> {
  const hermes = globSync(HERMES_FILES, { cwd: root });
  const tools = ['sh', 'unshare', 'nsenter', 'setpriv'].map((name) => findTool(name) as string);
  const [packaged, programs] = await Promise.all([
    packages.length > 0 &&
      installedPackages(packages).then((found) => found && listPackageFiles(found)),
    machine.withLibraries([...tools, ...files.filter(isNative)]),
  ]);
  const main = join(root, 'dist/src/extensions/exact/in-guest/main.js');
  const entries = await machine.machineRoot([
    ...(packaged || []).filter(isPublic),
    ...[...hermes.map((name) => join(root, name)), ...files].flatMap(copyPath),
    ...programs,
  ]);
  return assemble(`ip link set lo up\nnode ${shellQuote(main)}`, entries);
}

/** Returns an image that has only BusyBox, and runs a shell script. */
export function describeScriptImage(script: string): Promise<GuestImage> {
  return assemble(script, [...machine.skeleton(), ...machine.usrMergeLinks()]);
}

async function assemble(script: string, files: readonly TarEntry[]): Promise<GuestImage> {
  const kernel = findKernel();
  const busybox = findTool('busybox') as string;
  const sorted = withParents([
    ...files,
    ...(await machine.withLibraries([busybox])),
    ...readModules(kernel).map((bytes, i) => ({ path: `modules/${100 + i}`, content: { bytes } })),
    textEntry('etc/hosts', '127.0.0.1 localhost guest\n'),
    // The kernel boots even if its memory holds only part of the archive, so init looks for this last file.
    textEntry('~complete', 'yes'),
    textEntry('init', formatInit(busybox, script)),
  ]);
  const sizes = sorted.map(({ content }) => ('size' in content ? content.size : 0));
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  if (bytes > MAX_IMAGE_BYTES)
    throw new UserError(
      `the guest's files take ${Math.ceil(bytes / 2 ** 20)} MB, but the limit is ${MAX_IMAGE_BYTES / 2 ** 20} MB.`,
      'Name fewer files with --guest-file.',
    );
  const hash = createHash('sha256').update(readFileSync(kernel.path));
  for (const chunk of formatCpio(sorted)) hash.update(chunk);
  return { kernel, sha256: hash.digest('hex'), bytes, archive: () => formatCpio(sorted) };
}

/**
 * The guest's first process. A full file system or a killed node would look like a bug of the system, so the kernel
 * panics instead when it runs out of memory.
 */
function formatInit(busybox: string, script: string): string {
  return `#!${busybox} sh
[ -s /~complete ] || exit
${busybox} mkdir /busybox && ${busybox} --install -s /busybox
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/busybox HOME=/root NODE_ENV=production
busybox mount -t proc proc /proc; busybox mount -t sysfs sys /sys; busybox mount -t devtmpfs dev /dev
mkdir -p /dev/shm /var; busybox mount -t tmpfs -o size=1T shm /dev/shm; [ -L /var/run ] || [ -e /var/run ] || ln -s /run /var/run
busybox mount -o remount,size=1T /
echo 1 >/proc/sys/vm/panic_on_oom; echo 1 >/proc/sys/vm/overcommit_memory; echo guest >/proc/sys/kernel/hostname
for module in /modules/*; do busybox insmod $module; done
ulimit -n 65536; echo ${TIMER_SLACK_NS} >/proc/self/timerslack_ns
${script}
echo "${PROGRAM_EXIT} $?"; busybox reboot -f
`;
}

function textEntry(path: string, text: string): TarEntry {
  return { path, content: { bytes: Buffer.from(text) }, mode: 0o755 };
}

function isPublic({ path, mode = 0o4 }: TarEntry): boolean {
  return (mode & 0o4) !== 0 && !HOST_CONFIGURATION.test(path);
}

function isNative(path: string): boolean {
  return (isTool(path) || path.endsWith('.node')) && readFileSync(path).indexOf('\x7fELF') === 0;
}

/** Returns the entries of a file, and of every symbolic link on the way to it. */
function copyPath(path: string): TarEntry[] {
  if (!existsSync(path)) return [];
  const file = realpathSync(path);
  const stats = statSync(path);
  const content = stats.isFile() ? { file, size: stats.size } : ({ directory: true } as const);
  const entries: TarEntry[] = [
    { path: file.slice(1), content, mode: stats.mode & 0o100 ? 0o755 : 0o644 },
  ];
  for (let at = path; file !== path && at !== '/'; at = dirname(at))
    if (lstatSync(at).isSymbolicLink())
      entries.push({
        path: resolveParent(at).slice(1),
        content: { link: realpathSync(at) },
      });
  return entries;
}

/** Yields the "newc" format that the kernel unpacks. Every file belongs to root and has the time 0. */
function* formatCpio(entries: readonly TarEntry[]): Generator<Uint8Array> {
  const pad = (length: number): Buffer => Buffer.alloc(-length & 3);
  const hex = (field: number): string => field.toString(16).padStart(8, '0');
  for (const entry of [...entries, textEntry('TRAILER!!!', '')]) {
    const [mode, data] = readEntry(entry);
    const name = `${entry.path}\0`;
    const fields = [0, mode, 0, 0, 1, 0, data.length, 0, 0, 0, 0, Buffer.byteLength(name), 0];
    const header = Buffer.from(`070701${fields.map(hex).join('')}${name}`);
    yield* [header, pad(header.length), data, pad(data.length)];
  }
}

function readEntry({ content, mode }: TarEntry): [mode: number, data: Uint8Array] {
  if ('directory' in content) return [0o40000 | (mode ?? 0o755), Buffer.alloc(0)];
  if ('link' in content) return [0o120777, Buffer.from(content.link)];
  return [
    0o100000 | (mode ?? 0o644),
    'file' in content ? readFileSync(content.file) : content.bytes,
  ];
}
