/**
 * The lines that a host's login shell gets. Each starts a POSIX shell, so that the login shell may be any. Programs
 * are kept in a cache folder, each under the hash of its contents.
 */
import { shellWord } from '../../../base/shell-word.ts';
import { unshareCommand } from '../netns/unshare.ts';
import type { FarHost } from './far-host.ts';

/** Where the files of this program are, below the folder that stands for `/`. */
const INSIDE = '/opt/hermes/src/harness/cluster/hosts/inside';
const CACHE = 'c="${XDG_CACHE_HOME:-$HOME/.cache}/hermes"';
/** Node 22.13 or later. */
const FITS =
  'const [a, b] = process.versions.node.split("."); process.exit(a > 22 || (a == 22 && b >= 13) ? 0 : 1)';
/** Where Node may be, besides PATH: without a terminal, a shell may not have all of the user's PATH. */
const NODES =
  'node "$c"/node-*/node "$HOME"/.nvm/versions/node/*/bin/node /usr/local/bin/node /opt/homebrew/bin/node';
/** Programs that nobody has started for so many days are removed when another one comes. */
const KEPT_DAYS = 30;

/**
 * Runs `inside/look.ts` if the host has hermes and a Node that will do; else prints what is missing. `packets`: also
 * try which faults on packets work.
 */
export function lookLine(hash: string, packets: boolean): string {
  return posix([
    CACHE,
    `p="$c/program-${hash}"`,
    `for n in ${NODES}; do "$n" -e ${shellWord(FITS)} 2>/dev/null && break; n=; done`,
    `[ -z "$n" ] || [ ! -d "$p" ] || { touch "$p"; exec "$n" "$p${INSIDE}/look.js" "$p"${packets ? ' packets' : ''}; }`,
    'echo "hermes-lacks $(uname -s) $(uname -m) node=${n:+there} program=$([ -d "$p" ] && echo there)"',
  ]);
}

/** Unpacks the archive on stdin under this name in the cache folder, whole or not at all. */
export function takeLine(name: string): string {
  return posix([
    CACHE,
    'mkdir -p "$c" && t=$(mktemp -d "$c/new-XXXXXX") || exit 1',
    `trap 'rm -rf "$t"' EXIT`,
    'tar -xzf - -C "$t" || exit 1',
    `[ -d "$c/${name}" ] || mv "$t" "$c/${name}"`,
    `find "$c" -maxdepth 1 -name "program-*" -mtime +${KEPT_DAYS} -exec rm -rf {} +`,
  ]);
}

/** Runs the agent, and removes its files when it has ended, however it ended. */
export function agentLine({ node, program, netns }: FarHost, folder: string): string {
  const agent = [node, `${program}${INSIDE}/agent.js`, folder];
  const command = netns === undefined ? agent : unshareCommand(netns.privilege, agent);
  const steps = [
    command.map(shellWord).join(' '),
    'r=$?',
    `rm -rf ${folder} ${folder}.up ${folder}.data`,
    'exit $r',
  ];
  return posix(steps, netns?.sudo === true ? 'sudo -n sh' : 'sh');
}

/** Says which build of a system's program is there, as JSON (`inside/build.ts`). */
export function buildLine({ node, program }: FarHost, asked: object): string {
  const words = [node, `${program}${INSIDE}/build.js`, JSON.stringify(asked)];
  return `exec ${words.map(shellWord).join(' ')}`;
}

function posix(steps: readonly string[], shell = 'sh'): string {
  return `exec ${shell} -c ${shellWord(steps.join('; '))}`;
}
