/**
 * Entry on a host, run before a cluster starts: prints what the host can do, as one line of JSON. Arguments: the
 * folder of hermes there, and `packets` to also try which faults on packets work.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { netnsTrouble, type NetnsProbe, probeNetns } from '../../netns/probe.ts';

/** What a host can do. */
export interface Looked {
  readonly node: string;
  readonly program: string;
  /** Absent: that was not tried. */
  readonly packets?: NetnsProbe;
  /** True: `packets` holds for root, which the user can become by sudo. */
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

/** The same, tried as root. Undefined: the user may not use sudo, or even root cannot make the network. */
async function asRoot(): Promise<Pick<Looked, 'packets' | 'sudo'> | undefined> {
  const again = ['-n', process.execPath, ...process.argv.slice(1)];
  const said = await promisify(execFile)('sudo', again).catch(() => undefined);
  const found = /^hermes-host (.+)$/m.exec(said?.stdout ?? '')?.[1];
  const probe = found === undefined ? undefined : (JSON.parse(found) as Looked).packets;
  if (probe === undefined || netnsTrouble(probe) !== undefined) return undefined;
  return { packets: probe, sudo: true };
}

void look().then((looked) => process.stdout.write(`hermes-host ${JSON.stringify(looked)}\n`));
