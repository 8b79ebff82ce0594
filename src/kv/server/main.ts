/**
 * The entry point of a replica process and of `hermes replica`. It parses the options, locks the data directory and
 * runs the host until a signal arrives or, with `--secret-stdin`, until stdin is closed.
 */
import { randomInt } from 'node:crypto';
import { setFlagsFromString } from 'node:v8';
import { nodeName } from '../../base/node-name.ts';
import type { NodeName } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import { isProgram } from '../../base/modules/is-program.ts';
import { lockDirectory } from './directory-lock.ts';
import { dropRoot } from './drop-root.ts';
import { beginForcedRecovery } from './forced-recovery.ts';
import {
  FIRST_INCARNATION,
  undoFirstBoot,
  createDataDirectory,
  nextIncarnation,
} from './identity.ts';
import { listFlaggedMembers } from './initial-members.ts';
import { EarlyListener, isLoopback } from './listen.ts';
import { type Log, openLog } from './log.ts';
import { CorruptFileError, explainReplacement } from './replacement.ts';
import { ReplicaHost } from './replica-host.ts';
import { parseReplicaArgs, type ReplicaOptions } from './replica-options.ts';

const EXIT_INTERNAL = 255;
const EXIT_USER = 254;
/** The time in ms that a replica may take to exit after a disk failure. */
const EXIT_TIMEOUT_MS = 1_000;

/** The result of a replica that was stopped gracefully. */
export interface ReplicaExit {
  readonly node: NodeName;
  readonly incarnation: number;
  /** The reason why the replica stopped: `SIGTERM`, `SIGINT` or `end of stdin`. */
  readonly stopped: string;
}

/**
 * Runs a replica until it is stopped. Throws a `UserError` for startup problems that the user can fix; later failures
 * terminate the process.
 */
export async function runReplica(argv: readonly string[]): Promise<ReplicaExit> {
  const parsed = parseReplicaArgs(argv, process.env);
  const stdin = parsed.secretFromStdin ? readStdin() : undefined;
  const secret = stdin === undefined ? parsed.secret : await stdin.line;
  const options = parsed.dropRoot ? await dropRoot(parsed) : parsed;
  await createDataDirectory(options.dataDir);
  const unlock = await lockDirectory(options.dataDir, options.lock).catch((error: unknown) => {
    throw diskError(parsed.dataDir, error as Error);
  });
  try {
    return await serve(options, secret, stdin?.end);
  } catch (error) {
    if (!(error instanceof CorruptFileError)) throw diskError(parsed.dataDir, error as Error);
    const { protocol, id, peers } = options;
    throw new UserError(error.message, explainReplacement(protocol, id, peers.size > 0));
  } finally {
    process.stdin.destroy();
    await unlock();
  }
}

/** Runs the replica in its locked data directory. */
async function serve(
  options: ReplicaOptions,
  secret: string,
  stdinEnd: Promise<void> | undefined,
): Promise<ReplicaExit> {
  const { id, dataDir, socket, access } = options;
  let { listener } = options;
  if (socket !== undefined && access.hasPassword)
    listener ??= await EarlyListener.open(socket, access);
  if (options.protocol.inPlace !== undefined) tuneForBorrowedInputs();
  const log = openLog(nodeName(id), options.verbosity);
  const stopRequested = Promise.race([
    waitForSignal('SIGTERM'),
    waitForSignal('SIGINT'),
    ...(stdinEnd ? [stdinEnd.then(() => 'end of stdin')] : []),
  ]);
  const fatalError = Promise.withResolvers<never>();
  fatalError.promise.catch(() => undefined); // A failure during startup is thrown by `start` itself.
  const onUncaughtException = (error: unknown): void => exitOnInternalError(log, error);
  process.on('uncaughtException', onUncaughtException);
  const { name: protocol, dataFormat: format } = options.protocol;
  const owner = { id, cluster: options.cluster, protocol, format };
  const incarnation = await (options.forcesNewCluster === true
    ? beginForcedRecovery(
        dataDir,
        owner,
        listFlaggedMembers({ ...options, self: { id, inc: 0 } }),
        Date.now(),
      )
    : nextIncarnation(dataDir, owner, options.bootstrap, Date.now()));
  const host = await ReplicaHost.start({
    ...options,
    listener,
    self: { id, inc: incarnation },
    secret: Buffer.from(secret, 'utf8'),
    seed: options.seed ?? randomInt(2 ** 47),
    log,
    onFatal: (error) => fatalError.reject(error),
  }).catch(async (error: unknown) => {
    if (incarnation === FIRST_INCARNATION) await undoFirstBoot(dataDir);
    throw error;
  });
  log.info('started', {
    incarnation,
    protocol: options.protocol.name,
    cluster: options.cluster,
    clients: options.listen && { host: options.listen.host, port: host.port },
    socket: options.socket,
    replicas: options.peerListen && { ...options.peerListen, port: host.peerPort },
    state: host.status().state,
  });
  if (options.listen && !isLoopback(options.listen.host) && !access.servesRemoteClients)
    log.warn('protected mode: clients beyond loopback need --password-file or --no-protected-mode');
  if (options.forcesNewCluster === true)
    log.warn(
      `started a new cluster with ${host.status().keys['present']} keys; start any other initial members with --cluster ${options.cluster}, --bootstrap and new directories, and omit --force-new-cluster from now on`,
    );
  if (host.status().facts?.['storage'] === 'memory')
    log.warn('durable=false: the data is only in memory, and is lost if all replicas stop');
  const stopReason = await Promise.race([stopRequested, fatalError.promise]).catch(
    (error: unknown) => {
      if (error instanceof UserError) {
        log.error('stopped', { reason: error.message });
        throw error;
      }
      // After a disk failure, the replica must not write or acknowledge anything more.
      log.error('disk failed', { error: (error as Error).message });
      // The process must exit even if something is still waiting for the disk.
      setTimeout(() => process.exit(EXIT_INTERNAL), EXIT_TIMEOUT_MS);
      throw error;
    },
  );
  log.info('stopping', { reason: stopReason });
  if (stopReason.startsWith('SIG')) await host.handOver();
  await host.stop();
  process.off('uncaughtException', onUncaughtException);
  log.flush();
  return { node: nodeName(id), incarnation, stopped: stopReason };
}

/**
 * Lets the heap grow to four times its live size, the largest factor that V8 chooses by itself. For a process that hardly
 * allocates, V8 sets a limit so close to the live size that receive buffers cause a full collection every second or two.
 * Doubling the two inlining limits saves a fifth of each step, whereas higher limits make recompilation too slow.
 * Loops over keys run only a few times, so peeling or unrolling them costs more than it saves.
 */
function tuneForBorrowedInputs(): void {
  setFlagsFromString('--heap-growing-percent=300');
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=2000');
  setFlagsFromString('--max-inlined-bytecode-size=1000');
  setFlagsFromString('--no-turbo-loop-peeling');
  // V8 prints an error for a flag that its version lacks.
  if (process.versions.v8.startsWith('14.')) setFlagsFromString('--no-turboshaft-loop-unrolling');
}

function waitForSignal(name: 'SIGTERM' | 'SIGINT'): Promise<string> {
  return new Promise((done) => {
    process.once(name, () => done(name));
  });
}

/** Wraps an error that the user can fix, such as a full disk, in a `UserError`. Other errors are returned unchanged. */
function diskError(dataDir: string, error: Error): Error {
  const { code } = error as NodeJS.ErrnoException;
  return code !== undefined && USER_FIXABLE_CODES.has(code)
    ? new UserError(
        `cannot write to ${dataDir}: ${error.message}`,
        'Free up space or fix the permissions, and then restart the replica.',
      )
    : error;
}

const USER_FIXABLE_CODES: ReadonlySet<string> = new Set([
  'ENOSPC',
  'EDQUOT',
  'EROFS',
  'EACCES',
  'EPERM',
  'EMFILE',
]);

/** Exits on an internal error, because a replica that continued could return incorrect results. */
function exitOnInternalError(log: Log, error: unknown): never {
  log.error('crashed', {
    error: error instanceof Error ? (error.stack ?? error.message) : String(error),
  });
  return process.exit(EXIT_INTERNAL);
}

/** Returns promises for the first line of stdin and for its end. */
function readStdin(): { line: Promise<string>; end: Promise<void> } {
  const line = Promise.withResolvers<string>();
  const end = Promise.withResolvers<void>();
  let text = '';
  process.stdin.setEncoding('utf8');
  process.stdin.on('data', (piece: string) => {
    text = text.length > 4096 ? text : text + piece;
    const [first, rest] = text.split('\n', 2);
    if (rest !== undefined && first !== undefined) line.resolve(first.trim());
  });
  const onStdinEnd = (): void => {
    line.reject(new UserError('--secret-stdin was given, but stdin ended before the first line'));
    end.resolve();
  };
  process.stdin.on('end', onStdinEnd);
  process.stdin.on('error', onStdinEnd);
  return { line: line.promise, end: end.promise };
}

async function entry(): Promise<void> {
  try {
    await runReplica(process.argv.slice(2));
    process.exit(0);
  } catch (error) {
    const isUserError = error instanceof UserError;
    const text = isUserError
      ? `Error: ${error.message}\n${error.hint === undefined ? '' : `  ${error.hint}\n`}`
      : `${(error as Error).stack}\n`;
    process.stderr.write(text, () => process.exit(isUserError ? EXIT_USER : EXIT_INTERNAL));
  }
}

// The entry point avoids top-level await, because require() cannot load a module that uses it.
if (isProgram(import.meta.url)) void entry();
