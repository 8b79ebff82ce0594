/**
 * The entry point of the command line. The launcher calls it with the built commands, and `bin/dev.js` with the
 * sources.
 */
import { fold } from '../base/fold.ts';
import { rewriteCommands, setInvocation } from '../base/invocation.ts';
import { UserError } from '../base/user-error.ts';
import { EXIT, toExitStatus, formatExitStatus } from './exit-status.ts';
import { didYouMean } from '../base/nearest.ts';
import { detectLauncher } from './program.ts';
import { type Command, Config, type Interfaces, run } from './oclif.ts';

/** A client that a user's code leaves open would keep these commands running after their verdict. */
const RUNS_USER_CODE = [
  'fuzz',
  'test',
  'hunt',
  'shrink',
  'replay',
  'check',
  'bench',
  'explore',
  'merge',
  'findings',
];
const EXIT_DELAY_MS = 1000;

/**
 * Runs the command in `process.argv`. On an error the process exits immediately, and otherwise when the event loop is
 * empty.
 */
export async function main(load: Interfaces.LoadOptions): Promise<void> {
  process.on('uncaughtException', fail);
  process.on('unhandledRejection', fail);
  guardOutput();
  // Without SHELL, oclif looks up the user's shell and throws in containers that have no passwd entry for the user.
  process.env['SHELL'] ??= '/bin/sh';
  try {
    const argv = withoutColor(withoutComment(process.argv.slice(2)));
    const config = await Config.load(load);
    const commands = config.commandIDs.map((id) => id.replaceAll(':', ' '));
    setInvocation(detectLauncher(process.argv[1] ?? '', process.env, process.cwd()), commands);
    rejectUnknownCommand(argv, config);
    await run(expandHelpFlag(argv, config), config);
    await Promise.all([process.stdout, process.stderr].map(flush));
    // Node's own teardown never ends if any code has reset a socket that was shutting down. An explicit exit skips it.
    process.once('beforeExit', () => process.exit());
    if (RUNS_USER_CODE.includes(argv[0] ?? ''))
      setTimeout(() => process.exit(), EXIT_DELAY_MS).unref();
  } catch (error) {
    fail(error);
  }
}

/** Drops a trailing comment, which interactive zsh passes on as arguments. */
export function withoutComment(argv: readonly string[]): string[] {
  const begin = argv.indexOf('#');
  return begin === -1 ? [...argv] : argv.slice(0, begin);
}

/** Accepts `--no-color` in any position and turns it into `NO_COLOR`, which child processes inherit. */
function withoutColor(argv: string[]): string[] {
  const at = argv.indexOf('--no-color');
  const rest = argv.indexOf('--');
  if (at === -1 || (rest !== -1 && rest < at)) return argv;
  process.env['NO_COLOR'] = '1';
  return argv.toSpliced(at, 1);
}

/** Replaces `-h` with `--help`. oclif's own setting for this would also capture a value, as in `--arg -h`. */
export function expandHelpFlag(argv: readonly string[], config: CommandLookup): string[] {
  const command =
    config.findCommand(argv.slice(0, 2).join(':')) ?? config.findCommand(argv[0] ?? '');
  const takesValue = (word = ''): boolean =>
    word.startsWith('--') && command?.flags[word.slice(2)]?.type === 'option';
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  return argv.map((word, i) =>
    word === '-h' && i < end && !takesValue(argv[i - 1]) ? '--help' : word,
  );
}

/** Throws a `UserError` with a suggestion if the arguments before the first flag are not a command. */
export function rejectUnknownCommand(argv: readonly string[], config: CommandLookup): void {
  const end = argv.findIndex((word) => word.startsWith('-'));
  const words = end === -1 ? [...argv] : argv.slice(0, end);
  if (words.length === 0) return;
  for (let n = words.length; n > 0; n--) {
    const id = words.slice(0, n).join(':');
    const command = config.findCommand(id);
    if (command === undefined) continue;
    // A command with subcommands, such as `hermes runs`, may be followed only by one of their names.
    const isGroup = config.commandIDs.some((other) => other.startsWith(`${id}:`));
    if (!isGroup || n === words.length)
      return rejectExtraArgument(command, words.slice(n), config.bin);
  }
  if (config.findTopic(words.join(':')) !== undefined) return;
  const commandName = words
    .slice(0, config.findTopic(words[0] ?? '') === undefined ? 1 : 2)
    .join(' ');
  const commandNames = config.commandIDs.map((id) => id.replaceAll(':', ' '));
  const command = (id: string): string => `${config.bin} ${id}`;
  const suggestion =
    didYouMean(words.slice(0, 2).join(' '), commandNames, command) ||
    didYouMean(commandName, commandNames, command);
  throw new UserError(
    `"${commandName}" is not a command.`,
    `${suggestion}All commands: ${config.bin} --help`,
  );
}

/** Rejects a positional argument to a command that takes none. Such an argument is usually meant for `--name`. */
function rejectExtraArgument(command: Command.Loadable, extra: string[], bin: string): void {
  const [word] = extra;
  if (word === undefined || command.strict === false || Object.keys(command.args).length > 0)
    return;
  const commandName = `${bin} ${command.id.replaceAll(':', ' ')}`;
  const nameHint =
    command.flags['name'] === undefined
      ? ''
      : `Pass the name as a flag: ${commandName} --name ${word}\n`;
  throw new UserError(
    `"${commandName}" does not take the argument "${word}".`,
    `${nameHint}All flags: ${commandName} --help-all`,
  );
}

/** The subset of oclif's config that is needed to look up commands. */
type CommandLookup = Pick<Interfaces.Config, 'findCommand' | 'findTopic' | 'commandIDs' | 'bin'>;

function fail(error: unknown): never {
  const status = toExitStatus(error);
  const text = formatExitStatus(status, error, process.env['DEBUG'] !== undefined);
  process.stderr.write(fold(rewriteCommands(text), process.stderr.columns));
  process.exit(status.code);
}

/** Drops the output once its reader has gone (`hermes … | head`), so that the command still reaches its verdict and cleans up. */
function guardOutput(): void {
  const isClosed = (stream: NodeJS.WriteStream, { code }: NodeJS.ErrnoException): boolean =>
    code === 'EPIPE' || code === 'ECONNRESET' || (code === 'EIO' && stream.isTTY);
  // oclif's listener rethrows all errors but EPIPE.
  process.stdout.removeAllListeners('error').on('error', (error: Error) => {
    if (!isClosed(process.stdout, error)) fail(error);
  });
  process.stderr.on('error', (error: Error) => {
    if (!isClosed(process.stderr, error)) process.exit(EXIT.user);
  });
}

/** oclif's `flush` waits for a `drain` event, which a closed pipe never emits, and fails if a pager takes 10 s. */
function flush(stream: NodeJS.WriteStream): Promise<unknown> {
  return new Promise((resolve) => stream.write('', resolve));
}
