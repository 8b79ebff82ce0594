/**
 * The entry point that probes a host before a cluster starts. It prints one JSON line. Its arguments are the hermes
 * directory on the host and, to probe packet faults too, the word `packets`.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { netnsTrouble, type NetnsProbe, probeNetns } from '../../netns/probe.ts';

/** The result of probing a host. */
export interface Looked {
  readonly node: string;
  readonly program: string;
  /** The result of the packet probe, if it was requested. */
  readonly packets?: NetnsProbe;
  /** Whether `packets` was probed as root through sudo. */
  readonly sudo?: boolean;
}

const [program = '', packets] = process.argv.slice(2);

async function look(): Promise<Looked> {
  const own = { node: process.execPath, program };
  if (packets === undefined) return own;
  const probe = await probeNetns();
  if (netnsTrouble(probe) === undefined || process.getuid?.() === 0)
    return { ...own, packets: probe };
  return { ...own, ...((await asRoot()) ?? { packets: probe }) };
}

/** Repeats the probe as root. Returns undefined if sudo is not allowed or even root cannot create the network. */
async function asRoot(): Promise<Pick<Looked, 'packets' | 'sudo'> | undefined> {
  const again = ['-n', process.execPath, ...process.argv.slice(1)];
  const said = await promisify(execFile)('sudo', again).catch(() => undefined);
  const found = /^hermes-host (.+)$/m.exec(said?.stdout ?? '')?.[1];
  const probe = found === undefined ? undefined : (JSON.parse(found) as Looked).packets;
  if (probe === undefined || netnsTrouble(probe) !== undefined) return undefined;
  return { packets: probe, sudo: true };
}

void look().then((looked) => process.stdout.write(`hermes-host ${JSON.stringify(looked)}\n`));
