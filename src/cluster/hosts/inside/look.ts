/**
 * The entry point that probes a host before a cluster starts. It prints one JSON line. Its arguments are the hermes
 * directory on the host and, to probe packet faults too, the word `packets`.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { findNetnsBlocker, type NetnsProbe, probeNetns } from '../../netns/probe.ts';

/** The result of probing a host. */
export interface HostProbe {
  readonly node: string;
  readonly program: string;
  /** The result of the packet probe, if it was requested. */
  readonly packets?: NetnsProbe;
  /** Whether `packets` was probed as root through sudo. */
  readonly sudo?: boolean;
}

const [program = '', packets] = process.argv.slice(2);

async function probeHost(): Promise<HostProbe> {
  const basics = { node: process.execPath, program };
  if (packets === undefined) return basics;
  const probe = await probeNetns();
  if (findNetnsBlocker(probe) === undefined || process.getuid?.() === 0)
    return { ...basics, packets: probe };
  return { ...basics, ...((await probeAsRoot()) ?? { packets: probe }) };
}

/** Repeats the probe as root. Returns undefined if sudo is not allowed or even root cannot create the network. */
async function probeAsRoot(): Promise<Pick<HostProbe, 'packets' | 'sudo'> | undefined> {
  const sudoArgs = ['-n', process.execPath, ...process.argv.slice(1)];
  const result = await promisify(execFile)('sudo', sudoArgs).catch(() => undefined);
  const probeJson = /^hermes-host (.+)$/m.exec(result?.stdout ?? '')?.[1];
  const probe = probeJson === undefined ? undefined : (JSON.parse(probeJson) as HostProbe).packets;
  if (probe === undefined || findNetnsBlocker(probe) !== undefined) return undefined;
  return { packets: probe, sudo: true };
}

void probeHost().then((probed) => process.stdout.write(`hermes-host ${JSON.stringify(probed)}\n`));
