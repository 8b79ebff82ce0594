/** Probes which disk and clock faults work on nodes that run as processes of this machine. */
import { accessSync, constants } from 'node:fs';
import { clockSupport } from '../clock/clock-support.ts';
import type { MachineSupport } from '../capabilities.ts';
import { runTool } from '../netns/tool.ts';
import { currentPrivilege, unshareCommand } from '../netns/unshare.ts';

let cached: Promise<MachineSupport> | undefined;

export function probeLocalMachine(): Promise<MachineSupport> {
  cached ??= probeMount().then((mount) => ({ mount, files: true, clock: clockSupport() }));
  return cached;
}

async function probeMount(): Promise<true | string> {
  if (process.platform !== 'linux') return 'the file system for disk faults needs Linux';
  try {
    accessSync('/dev/fuse', constants.R_OK | constants.W_OK);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
      ? '/dev/fuse is missing; run modprobe fuse, or start this container with --device /dev/fuse'
      : 'this user may not open /dev/fuse; give it mode 0666, as most distributions do';
  }
  return runTool(unshareCommand(currentPrivilege(), ['true'], false)).then(
    () => true,
    () => 'mount namespaces are unavailable; run as root, or allow user namespaces',
  );
}
