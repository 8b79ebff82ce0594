/** Finds the emulator and the guest's kernel on the host. */
import { execFileSync } from 'node:child_process';
import {
  accessSync,
  constants,
  existsSync,
  globSync,
  readFileSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { basename, extname, join, resolve } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { findTool } from '../../cluster/netns/tool.ts';
import type { Build } from '../../cluster/runtime.ts';
import { identifyBuild } from '../../cluster/target/find-program.ts';

export const QEMU = 'qemu-system-x86_64';

/** The programs that run a guest, and those that are copied into it, by Debian package. */
const EMULATOR = { 'qemu-system-x86': [QEMU] };
const IMAGE_TOOLS = {
  'qemu-utils': ['qemu-img'],
  busybox: ['busybox'],
  iproute2: ['ip', 'ss', 'tc'],
  iptables: ['iptables'],
  'util-linux': ['unshare', 'nsenter', 'setpriv'],
};

/** The modules for the output port, the netns runtime and its faults. `libcrc32c` needs the first without saying so. */
const MODULES = [
  'crc32c_generic',
  'virtio_pci',
  'virtio_console',
  'veth',
  'bridge',
  'fuse',
  'tcp_diag',
  'xt_statistic',
  'xt_owner',
  'xt_TEE',
  'ipt_REJECT',
  'sch_netem',
  'sch_htb',
  'sch_tbf',
  'sch_prio',
  'cls_u32',
];
/** Newer kernels have no separate module for the checksum, and `disconnect` can abort sockets instead of resetting them. */
const OPTIONAL_MODULES = ['crc32c_generic', 'ipt_REJECT'];
const DECOMPRESSORS: Record<string, string> = { '.xz': 'xz', '.zst': 'zstd', '.gz': 'gzip' };

const KERNEL_FIX =
  'Download one without root, unpack each package with dpkg -x FILE DIR, and set HERMES_KERNEL=DIR. On Debian, use apt-get download linux-image-VERSION-cloud-amd64; on Ubuntu, apt-get download linux-{image,modules,modules-extra}-VERSION-generic. apt-cache search ^linux-image lists the versions.';

export interface Kernel {
  readonly path: string;
  readonly version: string;
  readonly moduleDir: string;
}

let qemu: Promise<Build> | undefined;

/** Throws a `UserError` if this machine cannot run a guest. */
export function findQemu(): Promise<Build> {
  requireTools(EMULATOR);
  const need = { program: QEMU, package: 'qemu-system-x86', version: ['--version'] };
  return (qemu ??= identifyBuild(findTool(QEMU) as string, need));
}

/**
 * Returns the kernel that `HERMES_KERNEL` names, or else the newest one in that directory or on this machine. Throws a
 * `UserError` if an image cannot be built.
 */
export function findKernel(): Kernel {
  requireTools({ ...EMULATOR, ...IMAGE_TOOLS });
  return selectKernel(process.env['HERMES_KERNEL'] || '/');
}

/** `location` is a kernel image or a root directory. A kernel without modules of its own uses those in `installed`. */
export function selectKernel(location: string, installed = '/', canRead = isReadable): Kernel {
  const isImage = statSync(location, { throwIfNoEntry: false })?.isFile() === true;
  const images = isImage
    ? [location]
    : globSync(['boot/vmlinuz-*', '{,usr/}lib/modules/*/vmlinuz'], { cwd: location })
        .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))
        .map((file) => join(location, file));
  const kernels = images.flatMap((path): Kernel[] => {
    const version = kernelVersion(path, isImage);
    const moduleDir = [location, installed]
      .flatMap((root) => ['lib', 'usr/lib'].map((lib) => join(root, lib, 'modules', version)))
      .find((dir) => existsSync(join(dir, 'modules.builtin')));
    return moduleDir === undefined ? [] : [{ path: resolve(path), version, moduleDir }];
  });
  const kernel = kernels.find(({ path }) => canRead(path));
  if (kernel !== undefined) return kernel;
  if (kernels[0] !== undefined)
    throw new UserError(
      `--exact needs a Linux kernel for the guest, but this user may not read ${kernels[0].path}.`,
      `Copy it with sudo install -m 644 ${kernels[0].path} ~/, and set HERMES_KERNEL=~/${basename(kernels[0].path)}.`,
    );
  throw new UserError(
    images[0] === undefined
      ? `--exact needs a Linux kernel for the guest, but ${join(location, 'boot')} has none.`
      : `--exact needs the modules of the kernel ${images[0]}, but they are not in lib/modules/${kernelVersion(images[0], isImage)}.`,
    KERNEL_FIX,
  );
}

/** A copy may have any name, so its version is read from the header that the x86 boot protocol defines. */
function kernelVersion(path: string, isCopy: boolean): string {
  const image = isCopy && isReadable(path) ? readFileSync(path) : Buffer.alloc(0);
  if (image.toString('latin1', 0x202, 0x206) !== 'HdrS')
    return /vmlinuz-([^/]+)$|([^/]+)\/vmlinuz$/.exec(path)?.slice(1).join('') ?? 'VERSION';
  const start = 0x200 + image.readUInt16LE(0x20e);
  return image.toString('latin1', start, image.indexOf(' ', start));
}

/** Returns the module of the backend that the guest's iptables uses. Since Linux 6.17, most kernels lack the legacy one. */
function iptablesModule(): string {
  const isNftables = /nft/.test(basename(realpathSync(findTool('iptables') as string)));
  return isNftables ? 'nft_compat' : 'iptable_filter';
}

/** Returns the contents of the modules that the guest loads, each after its dependencies. */
export function readModules({ moduleDir, version }: Kernel, iptables = iptablesModule()): Buffer[] {
  const toName = (file: string): string => basename(file).replace(/\..*/, '').replaceAll('-', '_');
  const files = new Map(
    globSync('**/*.ko*', { cwd: moduleDir }).map((file) => [toName(file), file]),
  );
  const builtIn = readFileSync(join(moduleDir, 'modules.builtin'), 'utf8');
  const seen = new Set(builtIn.split('\n').map(toName));
  const read = (name: string): Buffer[] => {
    if (seen.has(name)) return [];
    seen.add(name);
    const file = files.get(name);
    if (file === undefined && OPTIONAL_MODULES.includes(name)) return [];
    if (file === undefined)
      throw new UserError(`the kernel ${version} lacks the module ${name}.`, KERNEL_FIX);
    const path = join(moduleDir, file);
    const decompressor = DECOMPRESSORS[extname(file)];
    const bytes = decompressor
      ? execFileSync(decompressor, ['-dc', path], { maxBuffer: Infinity })
      : readFileSync(path);
    const start = bytes.indexOf('\0depends=') + '\0depends='.length;
    const dependencies = bytes.toString('latin1', start, bytes.indexOf(0, start)).match(/[\w-]+/g);
    return [...(dependencies ?? []).map(toName).flatMap(read), bytes];
  };
  return [...MODULES, iptables].flatMap(read);
}

function isReadable(path: string): boolean {
  try {
    accessSync(path, constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

function requireTools(packages: Readonly<Record<string, readonly string[]>>): void {
  if (process.platform !== 'linux' || process.arch !== 'x64')
    throw new UserError(
      `--exact needs Linux on x86-64, because the guest runs this machine's programs; this is ${process.platform} on ${process.arch}.`,
    );
  const missing = Object.entries(packages).filter(
    ([, tools]) => !tools.every((tool) => findTool(tool)),
  );
  if (missing.length === 0) return;
  const tools = missing.flatMap(([, names]) => names.filter((name) => !findTool(name)));
  throw new UserError(
    `--exact needs ${tools.join(', ')}, which is not installed.`,
    `On Debian: apt-get install ${missing.map(([name]) => name).join(' ')}`,
  );
}
