/** Finds the emulator and the guest's kernel on the host. */
import { execFileSync } from 'node:child_process';
import { accessSync, constants, existsSync, globSync, readFileSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { findTool } from '../cluster/netns/tool.ts';
import type { Build } from '../target.ts';
import { identifyBuild } from '../target/find-program.ts';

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
  ...['crc32c_generic', 'virtio_pci', 'virtio_console', 'veth', 'bridge', 'fuse', 'tcp_diag'],
  ...['nft_compat', 'iptable_filter', 'xt_statistic', 'xt_owner', 'xt_TEE'],
  ...['sch_netem', 'sch_htb', 'sch_tbf', 'sch_prio', 'cls_u32'],
];
const DECOMPRESSORS: Record<string, string> = { '.xz': 'xz', '.zst': 'zstd', '.gz': 'gzip' };

const KERNEL_FIX =
  'Download one without root: apt-get download linux-image-VERSION-cloud-amd64 (apt-cache search cloud-amd64 lists the versions), unpack it with dpkg -x FILE DIR, and set HERMES_KERNEL=DIR.';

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

/** Returns the newest kernel in `HERMES_KERNEL` or on this machine. Throws a `UserError` if an image cannot be built. */
export function findKernel(): Kernel {
  requireTools({ ...EMULATOR, ...IMAGE_TOOLS });
  const root = process.env['HERMES_KERNEL'] || '/';
  const kernels = globSync(['boot/vmlinuz-*', '{,usr/}lib/modules/*/vmlinuz'], { cwd: root })
    .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))
    .flatMap((file): Kernel[] => {
      const version = /vmlinuz-(.+)|([^/]+)\/vmlinuz$/.exec(file)?.slice(1).join('') ?? '';
      const moduleDir = ['lib', 'usr/lib']
        .map((lib) => join(root, lib, 'modules', version))
        .find((dir) => existsSync(dir));
      const path = join(root, file);
      return moduleDir !== undefined && isReadable(path) ? [{ path, version, moduleDir }] : [];
    });
  if (kernels[0] !== undefined) return kernels[0];
  throw new UserError(
    `--exact needs a Linux kernel for the guest, but ${join(root, 'boot')} has no readable one with modules.`,
    KERNEL_FIX,
  );
}

/** Returns the contents of the modules that the guest loads, each after its dependencies. */
export function readModules({ moduleDir, version }: Kernel): Buffer[] {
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
    // Newer kernels have no separate module for the checksum.
    if (file === undefined && name === MODULES[0]) return [];
    if (file === undefined)
      throw new UserError(`the kernel ${version} lacks the module ${name}.`, KERNEL_FIX);
    const [path, decompressor] = [join(moduleDir, file), DECOMPRESSORS[extname(file)]];
    const bytes = decompressor
      ? execFileSync(decompressor, ['-dc', path], { maxBuffer: Infinity })
      : readFileSync(path);
    const start = bytes.indexOf('\0depends=') + '\0depends='.length;
    const dependencies = bytes.toString('latin1', start, bytes.indexOf(0, start)).match(/[\w-]+/g);
    return [...(dependencies ?? []).map(toName).flatMap(read), bytes];
  };
  return MODULES.flatMap(read);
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
