/**
 * Finds out what the hosts of a cluster have, before anything starts. If hermes or Node is missing there, it is
 * copied to the host, once for each version.
 */
import { statSync } from 'node:fs';
import { Readable } from 'node:stream';
import { constants, createGzip } from 'node:zlib';
import { UserError } from '../../../base/user-error.ts';
import { HOST_ENTRIES, programFiles } from '../docker/image/program-files.ts';
import { tarOf, type TarEntry } from '../docker/image/tar.ts';
import { netnsTrouble, type NetnsProbe } from '../netns/probe.ts';
import type { FarHost } from './far-host.ts';
import type { Looked } from './inside/look.ts';
import { runSsh } from './run-ssh.ts';
import { lookLine, takeLine } from './shell-lines.ts';

/** A host, and which faults on packets work there; absent: that was not tried. */
export interface Seen {
  readonly host: FarHost;
  readonly packets?: NetnsProbe;
}

/**
 * Asks all hosts at once. `packets`: also tries which faults on packets work. `onStep`: called before steps that take
 * long. Throws a `UserError` that names the host.
 */
export function lookAtHosts(
  names: readonly string[],
  packets: boolean,
  onStep: (text: string) => void,
): Promise<readonly Seen[]> {
  return Promise.all(names.map((name) => look(name, packets, onStep)));
}

function seen(name: string, { node, program, packets, sudo = false }: Looked): Seen {
  const host = { name, node, program };
  if (packets === undefined) return { host };
  const { privilege, iptables } = packets;
  const able = netnsTrouble(packets) === undefined && privilege !== null && iptables !== null;
  return { host: { ...host, ...(able && { netns: { privilege, iptables, sudo } }) }, packets };
}

/** What a host lacks before anything can run there. */
export interface Lacks {
  /** As `uname` says it. */
  readonly system: string;
  readonly machine: string;
  /** True: it has no Node 22.13 or later. */
  readonly node: boolean;
  readonly program: boolean;
}

async function look(name: string, packets: boolean, onStep: (text: string) => void): Promise<Seen> {
  let before: Lacks | undefined;
  for (;;) {
    const said = await askHost(name, packets);
    if ('host' in said) return said;
    if (said.node) before = refuseNode(name, said, before);
    const files = programFiles(undefined, HOST_ENTRIES);
    if (said.program) {
      onStep(`${name}: hermes gets there (once for each version)`);
      await send(name, `program-${files.hash}`, files.entries());
    }
    if (said.node) {
      onStep(`${name}: has no Node 22.13 or later; gets the one of this machine (once)`);
      await send(name, `node-${process.versions.node}`, [ownNode()]);
    }
  }
}

/** In ms. It takes a second or two, but many times that on a busy machine. */
const LOOK_WITHIN_MS = 60_000;

/** Hosts that were looked at, by name. */
const known = new Map<string, FarHost>();

/** Asks one host, and puts nothing there. Throws a `UserError` where it does not answer as it should. */
export async function askHost(name: string, packets: boolean): Promise<Seen | Lacks> {
  const { hash } = programFiles(undefined, HOST_ENTRIES);
  const said = await runSsh(name, lookLine(hash, packets), { timeoutMs: LOOK_WITHIN_MS });
  const found = /^hermes-host (.+)$/m.exec(said)?.[1];
  const lacks = lacksIn(said);
  if (found === undefined && lacks === undefined)
    throw new UserError(`${name} has no POSIX shell that answers.`, `Try: ssh ${name} uname`);
  if (found === undefined) return lacks as Lacks;
  const looked = seen(name, JSON.parse(found) as Looked);
  known.set(name, looked.host);
  return looked;
}

/** The hosts with these names. Only those that `lookAtHosts` has not seen yet are asked. */
export async function farHosts(names: readonly string[]): Promise<readonly FarHost[]> {
  const missing = names.filter((name) => !known.has(name));
  await lookAtHosts(missing, false, () => {});
  return names.map((name) => known.get(name) as FarHost);
}

function lacksIn(said: string): Lacks | undefined {
  const found = /^hermes-lacks (\S+) (\S+) node=(\S*) program=(\S*)$/m.exec(said);
  if (found === null) return undefined;
  const [, system = '', machine = '', node, program] = found;
  return { system, machine, node: node === '', program: program === '' };
}

/** As `uname` says it. */
const SYSTEMS: Readonly<Record<string, string>> = { Linux: 'linux', Darwin: 'darwin' };
const MACHINES: Readonly<Record<string, string>> = {
  x86_64: 'x64',
  amd64: 'x64',
  aarch64: 'arm64',
  arm64: 'arm64',
};

/** Throws if the Node of this machine cannot run there, or was copied there already and did not run. */
function refuseNode(name: string, lacks: Lacks, before: Lacks | undefined): Lacks {
  const { system, machine } = lacks;
  const fits = SYSTEMS[system] === process.platform && MACHINES[machine] === process.arch;
  if (fits && before === undefined) return lacks;
  const why = fits ? 'the one of this machine does not run there' : `it is ${system} on ${machine}`;
  throw new UserError(
    `${name} has no Node 22.13 or later, and ${why}.`,
    `Install Node on ${name} (https://nodejs.org); "ssh ${name} node --version" must find it.`,
  );
}

function ownNode(): TarEntry {
  const file = process.execPath;
  return { path: 'node', content: { file, size: statSync(file).size }, mode: 0o755 };
}

async function send(host: string, name: string, entries: readonly TarEntry[]): Promise<void> {
  const level = constants.Z_BEST_SPEED;
  const packed = Readable.from(tarOf(entries)).pipe(createGzip({ level }));
  await runSsh(host, takeLine(name), { input: packed });
}
