/** Determines which disk and clock faults an engine supports. It starts no container, so it costs a run no time. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import type { MachineSupport } from '../capabilities.ts';
import type { EngineInfo } from './engine.ts';

export function findMachineSupport(info: EngineInfo): MachineSupport {
  return {
    mount: findMountSupport(info),
    files: true,
    clock:
      info.architecture === 'x86_64' ||
      `clock faults need an x86-64 engine, and this one is ${info.architecture}; select another with --docker-host`,
  };
}

function findMountSupport({ host, security, system }: EngineInfo): true | string {
  if (system.startsWith('Docker Desktop'))
    return 'Docker Desktop does not support mount propagation; select an engine on Linux with --docker-host';
  if (security.includes('name=rootless'))
    return 'a rootless engine cannot mount a file system over a volume; select one that runs as root with --docker-host';
  if (security.includes('name=userns'))
    return 'an engine with userns-remap cannot mount a file system over a volume; select another with --docker-host';
  // Another host's devices are not visible from here, so its engine reports a missing one when the cluster starts.
  if (host === hostname() && process.platform === 'linux' && !existsSync('/dev/fuse'))
    return 'the Docker host has no /dev/fuse; run modprobe fuse as root';
  return true;
}
