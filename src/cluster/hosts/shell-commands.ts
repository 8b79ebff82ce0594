/**
 * Builds the commands that are sent to a host's login shell. Each one starts a POSIX shell, so any login shell works.
 * Programs are cached in directories named after the hash of their contents.
 */
import { shellQuote } from '../../base/shell-quote.ts';
import { unshareCommand } from '../netns/unshare.ts';
import type { RemoteHost } from './remote-host.ts';

/** The directory of the host entry points, relative to the installation root. */
const INSIDE = '/opt/hermes/src/cluster/hosts/inside';
const CACHE = 'c="${XDG_CACHE_HOME:-$HOME/.cache}/hermes"';
/** A script that succeeds on Node 26 or later. */
const NODE_VERSION_CHECK = 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)';
/** The places to look for Node besides PATH, since a non-interactive shell may have a shorter PATH. */
const NODE_CANDIDATES =
  'node "$c"/node-*/node "$HOME"/.nvm/versions/node/*/bin/node /usr/local/bin/node /opt/homebrew/bin/node';
/** Cached versions that have not been used for this many days are removed when a new one is installed. */
const CACHE_RETENTION_DAYS = 30;

/**
 * Returns a command that runs `inside/look.ts` if the host has hermes and a suitable Node, and otherwise prints what is
 * missing. If `packets` is set, packet faults are probed too.
 */
export function probeCommand(hash: string, packets: boolean): string {
  return inPosixShell([
    CACHE,
    `p="$c/program-${hash}"`,
    `for n in ${NODE_CANDIDATES}; do "$n" -e ${shellQuote(NODE_VERSION_CHECK)} 2>/dev/null && break; n=; done`,
    `[ -z "$n" ] || [ ! -d "$p" ] || { touch "$p"; exec "$n" "$p${INSIDE}/look.js" "$p"${packets ? ' packets' : ''}; }`,
    'echo "hermes-lacks $(uname -s) $(uname -m) node=${n:+there} program=$([ -d "$p" ] && echo there)"',
  ]);
}

/** Returns a command that atomically unpacks the archive on stdin into the cache under this name. */
export function unpackCommand(name: string): string {
  return inPosixShell([
    CACHE,
    'mkdir -p "$c" && t=$(mktemp -d "$c/new-XXXXXX") || exit 1',
    `trap 'rm -rf "$t"' EXIT`,
    'tar -xzf - -C "$t" || exit 1',
    `[ -d "$c/${name}" ] || mv "$t" "$c/${name}"`,
    `find "$c" -maxdepth 1 -name "program-*" -mtime +${CACHE_RETENTION_DAYS} -exec rm -rf {} +`,
  ]);
}

/** Returns a command that runs the agent and removes its files afterwards, however it exits, except those in `keptData`. */
export function agentCommand(
  { node, program, netns }: RemoteHost,
  directory: string,
  keptData = '',
): string {
  const agent = [
    node,
    `${program}${INSIDE}/agent.js`,
    directory,
    keptData,
    ...(netns ? [netns.iptables] : []),
  ];
  const command = netns === undefined ? agent : unshareCommand(netns.privilege, agent);
  const steps = [
    command.map(shellQuote).join(' '),
    'r=$?',
    `rm -rf ${directory} ${directory}.up ${directory}.data`,
    'exit $r',
  ];
  return inPosixShell(steps, netns?.sudo === true ? 'sudo -n sh' : 'sh');
}

/** Returns a command that prints the host's build of a system as JSON (see `inside/build.ts`). */
export function buildInfoCommand({ node, program }: RemoteHost, request: object): string {
  const words = [node, `${program}${INSIDE}/build.js`, JSON.stringify(request)];
  return `exec ${words.map(quoteForLoginShell).join(' ')}`;
}

function inPosixShell(steps: readonly string[], shell = 'sh'): string {
  return `exec ${shell} -c ${quoteForLoginShell(steps.join('; '))}`;
}

/** Even within single quotes, fish interprets a backslash and csh an exclamation mark, so both are escaped outside them. */
function quoteForLoginShell(word: string): string {
  return `'${word.replaceAll(/['\\!]/g, String.raw`'\$&'`)}'`;
}
