/**
 * Runs the command line, and ends with one of the exit codes of `ending.ts`. The start script calls it with the built
 * commands, `bin/dev.js` with the sources.
 */
import { fold } from '../base/fold.ts';
import { pasteable, startedAs } from '../base/pasteable.ts';
import { UserError } from '../base/user-error.ts';
import { EXIT, endingOf, endingText } from './ending.ts';
import { didYouMean } from '../base/nearest.ts';
import { programOf } from './program.ts';
import { type Command, Config, type Interfaces, flush, run } from './oclif.ts';

/** Runs `process.argv`. An error ends the process; else it ends by itself when there is nothing left to do. */
export async function main(load: Interfaces.LoadOptions): Promise<void> {
  process.on('uncaughtException', fail);
  process.on('unhandledRejection', fail);
  guardOutput();
  // Without this variable oclif asks the system for the user's shell, and throws in containers that have no entry for
  // the user.
  process.env['SHELL'] ??= '/bin/sh';
  try {
    const argv = withoutColor(withoutComment(process.argv.slice(2)));
    const config = await Config.load(load);
    const commands = config.commandIDs.map((id) => id.replaceAll(':', ' '));
    startedAs(programOf(process.argv[1] ?? '', process.env, process.cwd()), commands);
    refuseUnknown(argv, config);
    await run(argv, config);
    await flush();
  } catch (error) {
    fail(error);
  }
}

/** The shell of macOS passes on the comment after a pasted command, word by word. */
export function withoutComment(argv: readonly string[]): string[] {
  const begin = argv.indexOf('#');
  return begin === -1 ? [...argv] : argv.slice(0, begin);
}

/** `--no-color` may stand anywhere. It sets `NO_COLOR`, which child processes see too. */
function withoutColor(argv: string[]): string[] {
  const at = argv.indexOf('--no-color');
  const rest = argv.indexOf('--');
  if (at === -1 || (rest !== -1 && rest < at)) return argv;
  process.env['NO_COLOR'] = '1';
  return argv.toSpliced(at, 1);
}

/** Throws a `UserError` with a suggestion if the words before the first flag name no command. */
export function refuseUnknown(argv: readonly string[], config: Known): void {
  const end = argv.findIndex((word) => word.startsWith('-'));
  const words = end === -1 ? [...argv] : argv.slice(0, end);
  if (words.length === 0) return;
  for (let n = words.length; n > 0; n--) {
    const id = words.slice(0, n).join(':');
    const command = config.findCommand(id);
    if (command === undefined) continue;
    // After a command like `hermes runs`, which has commands below it, only their names may follow.
    const isGroup = config.commandIDs.some((other) => other.startsWith(`${id}:`));
    if (!isGroup || n === words.length) return refuseExtra(command, words.slice(n), config.bin);
  }
  if (config.findTopic(words.join(':')) !== undefined) return;
  const typed = words.slice(0, config.findTopic(words[0] ?? '') === undefined ? 1 : 2).join(' ');
  const known = config.commandIDs.map((id) => id.replaceAll(':', ' '));
  const command = (id: string): string => `${config.bin} ${id}`;
  const suggestion =
    didYouMean(words.slice(0, 2).join(' '), known, command) || didYouMean(typed, known, command);
  throw new UserError(
    `"${typed}" is not a command.`,
    `${suggestion}All commands: ${config.bin} --help`,
  );
}

/** For a word after a command that takes only flags: most often it is a name that belongs to a flag. */
function refuseExtra(command: Command.Loadable, extra: string[], bin: string): void {
  const [word] = extra;
  if (word === undefined || command.strict === false || Object.keys(command.args).length > 0)
    return;
  const typed = `${bin} ${command.id.replaceAll(':', ' ')}`;
  const named =
    command.flags['name'] === undefined
      ? ''
      : `Its name goes into a flag: ${typed} --name ${word}\n`;
  throw new UserError(`"${typed}" takes no word "${word}".`, `${named}All flags: ${typed} --help`);
}

/** The part of oclif's config that is needed to look up commands. */
type Known = Pick<Interfaces.Config, 'findCommand' | 'findTopic' | 'commandIDs' | 'bin'>;

function fail(error: unknown): never {
  const ending = endingOf(error);
  const text = endingText(ending, error, process.env['DEBUG'] !== undefined);
  process.stderr.write(fold(pasteable(text), process.stderr.columns));
  process.exit(ending.code);
}

/**
 * If the reader of stdout goes away (`hermes … | head`), the program ends without an error, with the code of a verdict
 * that was already reached. oclif would ignore it and wait for ever. Progress on stderr that nobody reads is dropped.
 */
function guardOutput(): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(process.exitCode ?? EXIT.valid);
    fail(error);
  });
  process.stderr.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') process.exit(EXIT.user);
  });
}
