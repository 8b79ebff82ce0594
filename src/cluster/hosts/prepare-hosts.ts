/**
 * Probes a cluster's hosts before anything starts. If hermes or Node is missing on a host, it is copied there, once per
 * version.
 */
import { statSync } from 'node:fs';
import { Readable } from 'node:stream';
import { constants, createGzip } from 'node:zlib';
import { UserError } from '../../base/user-error.ts';
import { HOST_ENTRIES, programFiles } from '../docker/image/program-files.ts';
import type { TarEntry } from '../docker/image/tar-entry.ts';
import { findNetnsBlocker, type NetnsProbe } from '../netns/probe.ts';
import type { RemoteHost } from './remote-host.ts';
import type { HostProbe } from './inside/look.ts';
import { runSsh } from './run-ssh.ts';
import { probeCommand, unpackCommand } from './shell-commands.ts';

/** A host, with the result of its packet probe if one was requested. */
export interface ProbedHost {
  readonly host: RemoteHost;
  readonly packets?: NetnsProbe;
}

function toProbedHost(
  name: string,
  { node, program, packets, sudo = false }: HostProbe,
): ProbedHost {
  const host = { name, node, program };
  if (packets === undefined) return { host };
  const { privilege, iptables } = packets;
  const hasNamespaces =
    findNetnsBlocker(packets) === undefined && privilege !== null && iptables !== null;
  return {
    host: { ...host, ...(hasNamespaces && { netns: { privilege, iptables, sudo } }) },
    packets,
  };
}

/** The software that a host is missing. */
export interface MissingSoftware {
  /** The operating system, as reported by `uname`. */
  readonly system: string;
  readonly machine: string;
  /** Whether Node 26 or later is missing. */
  readonly node: boolean;
  readonly program: boolean;
}

/**
 * Probes a host, including packet faults if `packets` is set. `onStep` is called before slow steps. Throws a `UserError`
 * that names the host.
 */
export async function prepareHost(
  name: string,
  packets: boolean,
  onStep: (text: string) => void,
): Promise<ProbedHost> {
  for (let copiedNode = false; ;) {
    const response = await queryHost(name, packets);
    if ('host' in response) return response;
    if (response.node) assertNodeCanBeCopied(name, response, copiedNode);
    copiedNode ||= response.node;
    const files = programFiles(undefined, HOST_ENTRIES);
    if (response.program) {
      onStep(`${name}: copying hermes (once per version)`);
      await send(name, `program-${files.hash}`, files.entries());
    }
    if (response.node) {
      onStep(`${name}: Node 26 or later is missing; copying it from this machine (once)`);
      await send(name, `node-${process.versions.node}`, [localNodeEntry()]);
    }
  }
}

/** The timeout for probing a host, which normally takes a second or two, but much longer on a busy machine. */
const PROBE_TIMEOUT_MS = 60_000;

/** Probes one host without installing anything. Throws a `UserError` on an unexpected response. */
export async function queryHost(
  name: string,
  packets: boolean,
): Promise<ProbedHost | MissingSoftware> {
  const { hash } = programFiles(undefined, HOST_ENTRIES);
  const response = await runSsh(name, probeCommand(hash, packets), { timeoutMs: PROBE_TIMEOUT_MS });
  const probeJson = /^hermes-host (.+)$/m.exec(response)?.[1];
  if (probeJson !== undefined) return toProbedHost(name, JSON.parse(probeJson) as HostProbe);
  const match = /^hermes-lacks (\S+) (\S+) node=(\S*) program=(\S*)$/m.exec(response);
  if (match === null)
    throw new UserError(
      `${name} does not provide a working POSIX shell.`,
      `Try: ssh ${name} uname`,
    );
  const [, system = '', machine = '', node, program] = match;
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
function assertNodeCanBeCopied(
  name: string,
  { system, machine }: MissingSoftware,
  copied: boolean,
): void {
  const samePlatform = SYSTEMS[system] === process.platform && MACHINES[machine] === process.arch;
  if (samePlatform && !copied) return;
  const reason = samePlatform
    ? 'the Node binary from this machine does not run there'
    : `its platform (${system} on ${machine}) differs from this machine's`;
  throw new UserError(
    `${name} has no Node 26 or later, and ${reason}.`,
    `Install Node on ${name} (https://nodejs.org) so that "ssh ${name} node --version" works. On Linux, Node needs libatomic.so.1.`,
  );
}

function localNodeEntry(): TarEntry {
  const file = process.execPath;
  return { path: 'node', content: { file, size: statSync(file).size }, mode: 0o755 };
}

async function send(host: string, name: string, entries: readonly TarEntry[]): Promise<void> {
  const { createArchive } = await import('../docker/image/archive.ts');
  const level = constants.Z_BEST_SPEED;
  const archive = Readable.from(createArchive(entries)).pipe(createGzip({ level }));
  await runSsh(host, unpackCommand(name), { input: archive });
}
