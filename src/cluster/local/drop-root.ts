/**
 * Starts a program without root's privileges (`Program.notAsRoot`). A test server accepts any local client as its
 * administrator, so whatever the server may read, every local user may read.
 */
import { execFileSync, type SpawnOptions, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { delimiter, isAbsolute, resolve } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { findTool } from '../netns/tool.ts';
import { closedDirectory } from '../state/data-directory.ts';
import type { Command, Unprivileged } from '../driver.ts';

interface Account {
  readonly uid: number;
  readonly gid: number;
}

/** The arguments with which a node's program is spawned. */
export interface Spawn {
  readonly argv: readonly string[];
  readonly options: Pick<SpawnOptions, 'cwd' | 'env' | 'uid' | 'gid'>;
  /** The account that the program runs as, if it differs from that of this process. */
  readonly account?: Account;
}

/** Root's environment may hold credentials, so a server inherits only locale, search paths and runtime settings. */
const INHERITED_VARIABLES =
  /^(PATH|TZ|LANG|LC_\w+|LD_(LIBRARY_PATH|PRELOAD)|JAVA_(HOME|TOOL_OPTIONS)|GO(DEBUG|GC|MAXPROCS|RACE|TRACEBACK|FAIL_\w+)|RUST_(BACKTRACE|LOG)|[A-Z]+SAN_OPTIONS|HERMES_STATE)$/;

/**
 * Decides how to start `argv`, which is the command line of `command` after an optional prefix that enters the node's
 * network namespace. Throws a `UserError` if the program must not run as root and cannot run as anything else.
 */
export function prepareSpawn(argv: readonly string[], command: Command): Spawn {
  const { unprivileged, directory } = command;
  const cwd = unprivileged?.dataDir ?? directory;
  if (cwd === undefined) return { argv, options: { env: { ...process.env, ...command.env } } };
  const env: NodeJS.ProcessEnv = { ...process.env, ...command.env, PWD: cwd };
  if (unprivileged === undefined) return prepareInDirectory(argv, command, cwd, env);
  if (process.getuid?.() !== 0) return { argv, options: { cwd, env } };

  const prefix = argv.slice(0, -1 - command.args.length);
  const wrap = (...wrapper: string[]): string[] => argv.toSpliced(prefix.length, 0, ...wrapper);
  // An ordinary user is root only in a user namespace. A nested user namespace drops that id and all capabilities.
  if (isOrdinaryUser()) return { argv: wrap('unshare', '--user', '--'), options: { cwd, env } };

  const account = nobody();
  transferOwnership(cwd, account);
  checkAccess(unprivileged, env['PATH'] ?? '', account);
  const inherited = Object.entries(process.env).filter(([name]) => INHERITED_VARIABLES.test(name));
  const options = {
    cwd,
    env: { ...Object.fromEntries(inherited), HOME: cwd, ...command.env, PWD: cwd },
  };
  // Node clears the supplementary groups when it sets the ids, and the kernel clears the capabilities.
  if (prefix.length === 0) return { argv, options: { ...options, ...account }, account };
  // Only root can enter the namespace, so the ids change afterwards. The working directory changes last, because an
  // empty entry in PATH or LD_LIBRARY_PATH would make root load whatever the program had stored there.
  const ids = [`--reuid=${account.uid}`, `--regid=${account.gid}`, '--clear-groups'];
  const chdirCommand = ['/bin/sh', '-c', 'cd "$0" && exec "$@"', cwd];
  return {
    argv: wrap('setpriv', ...ids, '--', ...chdirCommand),
    options: { ...options, cwd: '/' },
    account,
  };
}

/**
 * Resolves a relative command and relative search paths against the directory of this process. Code is then never loaded
 * from the data directory, whose owner may be less privileged and whose file system may be stalled by a fault.
 */
function prepareInDirectory(
  argv: readonly string[],
  { command, args }: Command,
  cwd: string,
  env: NodeJS.ProcessEnv,
): Spawn {
  // The dynamic linker expands entries such as `$ORIGIN/lib` by itself.
  const toAbsolute = (path: string): string => (/^[/$]/.test(path) ? path : resolve(path));
  for (const name of ['PATH', 'LD_LIBRARY_PATH'])
    if (env[name]) env[name] = env[name].split(delimiter).map(toAbsolute).join(delimiter);
  // The directory may have been removed by hand, to simulate the loss of a disk.
  mkdirSync(cwd, { recursive: true, mode: 0o700 });
  const executable = command.includes('/') ? toAbsolute(command) : command;
  return { argv: argv.with(-1 - args.length, executable), options: { cwd, env } };
}

/**
 * Returns whether this process is root only inside a user namespace, which is the case if the namespace maps a single
 * id and root does not own `/`.
 */
function isOrdinaryUser(): boolean {
  const map = '/proc/self/uid_map';
  const mapsSingleId = existsSync(map) && /^\s*0\s+\d+\s+1\s*$/.test(readFileSync(map, 'utf8'));
  return mapsSingleId && statSync('/').uid !== 0;
}

let cachedAccount: Account | undefined;

/**
 * Looks up the account `nobody`. An arbitrary unused id would not work, because PostgreSQL requires an entry in the
 * user database.
 */
function nobody(): Account {
  const id = (flag: string): number => {
    try {
      // Node takes ids as signed 32-bit integers, but macOS prints the id of `nobody`, -2, as an unsigned number.
      return Number(execFileSync('id', [flag, 'nobody'], { stdio: 'pipe' })) | 0 || 65_534;
    } catch {
      return 65_534;
    }
  };
  cachedAccount ??= { uid: id('-u'), gid: id('-g') };
  return cachedAccount;
}

/**
 * Changes the owner of the data directory, but not of its contents, which the program creates and root must not trust.
 */
function transferOwnership(dataDir: string, { uid, gid }: Account): void {
  try {
    if (statSync(dataDir).uid === 0) chmodSync(dataDir, 0o700);
    chownSync(dataDir, uid >>> 0, gid >>> 0);
  } catch (error) {
    throw cannotSwitch(error as Error);
  }
}

function cannotSwitch({ message }: Error): UserError {
  return new UserError(
    `servers must not run as root, and hermes cannot switch to the user nobody here: ${message}.`,
    'Run hermes as an ordinary user. Root needs CAP_CHOWN, CAP_SETUID and CAP_SETGID, and for --runtime netns also CAP_SYS_ADMIN and CAP_NET_ADMIN; otherwise use --runtime process.',
  );
}

/**
 * Checks the executable and the files that its arguments name. The executable is resolved as root, because a search
 * as `nobody` would skip a private directory and silently find another build.
 */
function checkAccess(
  { argv: [name = '', ...args] }: Unprivileged,
  path: string,
  account: Account,
): void {
  const executable = name.includes('/') ? name : findTool(name, path.split(delimiter));
  requireAccess(executable ?? '', 'execute', account);
  for (const arg of args) requireAccess(arg.replace(/^-[\w-]+=/, ''), 'read', account);
}

function requireAccess(file: string, access: 'execute' | 'read', account: Account): void {
  if (!isAbsolute(file) || !existsSync(file) || !statSync(file).isFile()) return;
  const test = ['-c', `test ${access === 'read' ? '-r' : '-x'} "$0"`, file];
  const { status, error } = spawnSync('/bin/sh', test, { ...account, cwd: '/', env: {} });
  if (error !== undefined) throw cannotSwitch(error);
  if (status === 0) return;
  const blockingDirectory = closedDirectory(file) ?? closedDirectory(realpathSync(file));
  const mode = (statSync(blockingDirectory ?? file).mode & 0o777).toString(8);
  throw new UserError(
    `when hermes runs as root, servers run as the user nobody, who cannot ${access} ${file}: ${blockingDirectory ?? 'it'} has mode ${mode}.`,
    `${blockingDirectory === undefined ? 'Make it accessible to all users' : 'Move it to a directory that all users can enter, such as /opt'}, or run hermes as an ordinary user.`,
  );
}
