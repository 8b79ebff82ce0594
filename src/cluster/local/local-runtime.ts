/** The runtimes on this machine: `process` (plain processes on loopback) and `netns` (a network namespace per node). */
import { UserError } from '../../base/user-error.ts';
import type { Runtime } from '../runtime.ts';
import { createRuntime } from '../create-runtime.ts';
import { findNetnsBlocker, getPacketSupport, type NetnsProbe, probeNetns } from '../netns/probe.ts';
import type { LocalOptions } from './local-driver.ts';
import { probeLocalMachine } from './machine-support.ts';

const DRIVER = 'local/create-driver';

/** This runtime has no requirements. */
export const processRuntime = createRuntime({ name: 'process' }, async () => ({
  driver: DRIVER,
  options: {},
  location: 'on loopback',
  machine: await probeLocalMachine(),
}));

/** This runtime requires Linux, and either root or user namespaces. */
export const netnsRuntime = createRuntime({ name: 'netns' }, async () => {
  const probe = await netnsProbe();
  const problem = findNetnsBlocker(probe);
  if (problem !== undefined)
    throw new UserError(
      `network namespaces are unavailable: ${problem.reason}.`,
      `${problem.fix} Or use --runtime process, which needs no privileges.`,
    );
  return {
    driver: DRIVER,
    options: { privilege: probe.privilege, iptables: probe.iptables } as LocalOptions,
    location: 'in network namespaces',
    packets: getPacketSupport(probe),
    machine: await probeLocalMachine(),
  };
});

/** Returns the best runtime for this machine and the reason for the choice. */
export async function bestRuntime(): Promise<{ runtime: Runtime; why: string }> {
  const problem = findNetnsBlocker(await netnsProbe());
  return problem === undefined
    ? { runtime: netnsRuntime, why: 'network namespaces are available' }
    : { runtime: processRuntime, why: `no network namespaces: ${problem.reason}` };
}

let cachedProbe: Promise<NetnsProbe> | undefined;

/** Probes network namespaces once per process. */
export function netnsProbe(): Promise<NetnsProbe> {
  return (cachedProbe ??= probeNetns());
}
