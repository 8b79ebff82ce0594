/**
 * Creates the namespaces of a whole cluster. `unshare` starts a program in new network, PID and mount
 * namespaces, plus a user namespace if it is not root. When that program or `unshare` exits, even by SIGKILL, the
 * kernel kills every process inside and destroys the network, so nothing can leak.
 */
import { closeSync, existsSync, mkdirSync, openSync, realpathSync } from 'node:fs';
import { runTool } from './tool.ts';

/** How namespaces are created: as root, or by an ordinary user inside a user namespace. */
export type Privilege = 'root' | 'user-namespace';

/**
 * PID 1 is a shell, because it reaps orphans while it waits, and Node does not. The children of a killed server would
 * otherwise remain as zombies, which the restarted server may take for running processes. Without the `exit`, the shell
 * could replace itself with the program.
 */
const INIT = ['/bin/sh', '-c', '"$@"; exit $?', 'init'];

/** Returns the privilege that applies to this process. */
export function currentPrivilege(): Privilege {
  return process.getuid?.() === 0 ? 'root' : 'user-namespace';
}

/** Returns the command line that runs `command` in fresh namespaces, optionally on this machine's network. */
export function unshareCommand(
  privilege: Privilege,
  command: readonly string[],
  ownNetwork = true,
): string[] {
  const flags = `-${privilege === 'root' ? '' : 'Ur'}${ownNetwork ? 'n' : ''}mpf`;
  const rest = ['--mount-proc', '--propagation', 'private', '--kill-child=SIGKILL'];
  return ['unshare', flags, ...rest, '--', ...INIT, ...command];
}

/**
 * Mounts a private `/run` inside fresh namespaces for `ip netns` and the iptables lock, because the machine's `/run`
 * belongs to root. Existing directories in `keep` that are under `/run` are bind-mounted back at the same path. Throws
 * `ToolError`.
 */
export async function prepareMounts(keep: readonly string[]): Promise<void> {
  const existing = keep.filter((path) => existsSync(path)).map((path) => realpathSync(path));
  const pathsUnderRun = existing.filter((path) => path.startsWith('/run/'));
  const openDescriptors = pathsUnderRun.map((path) => openSync(path, 'r'));
  try {
    await runTool(['mount', '-t', 'tmpfs', '-o', 'mode=755', 'tmpfs', '/run']);
    mkdirSync('/run/netns');
    mkdirSync('/run/lock');
    for (const [at, path] of pathsUnderRun.entries()) {
      mkdirSync(path, { recursive: true });
      // The original directory is now hidden, so it is reached through its open descriptor.
      const descriptors = [openDescriptors[at] as number];
      await runTool(['mount', '-c', '--rbind', '/proc/self/fd/3', path], { descriptors });
    }
  } finally {
    for (const descriptor of openDescriptors) closeSync(descriptor);
  }
}
