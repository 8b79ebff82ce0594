/**
 * Probes a cluster's hosts before anything starts. If hermes or Node is missing on a host, it is copied there, once per
 * version.
 */
import { statSync } from 'node:fs';
import { Readable } from 'node:stream';
import { constants, createGzip } from 'node:zlib';
import { UserError } from '../../../base/user-error.ts';
import { HOST_ENTRIES, programFiles } from '../docker/image/program-files.ts';
import type { TarEntry } from '../docker/image/archive.ts';
import { netnsTrouble, type NetnsProbe } from '../netns/probe.ts';
import type { FarHost } from './far-host.ts';
import type { Looked } from './inside/look.ts';
import { runSsh } from './run-ssh.ts';
import { lookLine, takeLine } from './shell-lines.ts';

/** A host, with the result of its packet probe if one was requested. */
export interface Seen {
  readonly host: FarHost;
  readonly packets?: NetnsProbe;
}

/**
 * Probes all hosts concurrently, including packet faults if `packets` is set. `onStep` is called before slow steps.
 * Throws a `UserError` that names the failing host.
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

/** The software that a host is missing. */
export interface Lacks {
  /** The operating system, as reported by `uname`. */
  readonly system: string;
  readonly machine: string;
  /** Whether Node 22.13 or later is missing. */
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
      onStep(`${name}: copying hermes (once per version)`);
      await send(name, `program-${files.hash}`, files.entries());
    }
    if (said.node) {
      onStep(`${name}: Node 22.13 or later is missing; copying it from this machine (once)`);
      await send(name, `node-${process.versions.node}`, [ownNode()]);
    }
  }
}

/** The probe normally takes a second or two, but much longer on a busy machine. */
const LOOK_WITHIN_MS = 60_000;

/** The hosts that have been probed, by name. */
const known = new Map<string, FarHost>();

/** Probes one host without installing anything. Throws a `UserError` on an unexpected response. */
export async function askHost(name: string, packets: boolean): Promise<Seen | Lacks> {
  const { hash } = programFiles(undefined, HOST_ENTRIES);
  const said = await runSsh(name, lookLine(hash, packets), { timeoutMs: LOOK_WITHIN_MS });
  const found = /^hermes-host (.+)$/m.exec(said)?.[1];
  const lacks = lacksIn(said);
  if (found === undefined && lacks === undefined)
    throw new UserError(
      `${name} does not provide a working POSIX shell.`,
      `Try: ssh ${name} uname`,
    );
  if (found === undefined) return lacks as Lacks;
  const looked = seen(name, JSON.parse(found) as Looked);
  known.set(name, looked.host);
  return looked;
}

/** Returns the hosts with these names, probing only those that `prepareHosts` has not seen. */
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

/** Maps the names that `uname` reports to Node's platform names. */
const SYSTEMS: Readonly<Record<string, string>> = { Linux: 'linux', Darwin: 'darwin' };
const MACHINES: Readonly<Record<string, string>> = {
  x86_64: 'x64',
  amd64: 'x64',
  aarch64: 'arm64',
  arm64: 'arm64',
};

/** Throws if this machine's Node cannot run on the host, or was already copied there and failed to run. */
function refuseNode(name: string, lacks: Lacks, before: Lacks | undefined): Lacks {
  const { system, machine } = lacks;
  const fits = SYSTEMS[system] === process.platform && MACHINES[machine] === process.arch;
  if (fits && before === undefined) return lacks;
  const why = fits
    ? 'the Node binary from this machine does not run there'
    : `its platform (${system} on ${machine}) differs from this machine's`;
  throw new UserError(
    `${name} has no Node 22.13 or later, and ${why}.`,
    `Install Node on ${name} (https://nodejs.org) so that "ssh ${name} node --version" works.`,
  );
}

function ownNode(): TarEntry {
  const file = process.execPath;
  return { path: 'node', content: { file, size: statSync(file).size }, mode: 0o755 };
}

async function send(host: string, name: string, entries: readonly TarEntry[]): Promise<void> {
  const { createArchive } = await import('../docker/image/archive.ts');
  const level = constants.Z_BEST_SPEED;
  const packed = Readable.from(createArchive(entries)).pipe(createGzip({ level }));
  await runSsh(host, takeLine(name), { input: packed });
}
