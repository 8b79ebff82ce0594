/**
 * The base class of all commands. `--json` prints the returned document and nothing else on stdout. The exit code is 0,
 * 1 or 2 by the verdict, 254 after a `UserError`, and 255 after any other error.
 */
import { existsSync } from 'node:fs';
import type { Interfaces } from '@oclif/core';
import { fold } from '../base/fold.ts';
import { rewriteCommands } from '../base/invocation.ts';
import { escapeBidi, printableJson } from '../base/printable.ts';
import { redactFlags } from '../base/secrets.ts';
import { shellQuote } from '../base/shell-quote.ts';
import { EXIT, toExitStatus, formatExitStatus, type ExitStatus } from './exit-status.ts';
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { escapeValues, unescapeValue, withUnescaping } from './flag-values.ts';
import type { Overview } from './help/short-help.ts';
import { Command, Flags } from './oclif.ts';

export { EXIT } from './exit-status.ts';

/** The possible names of the config file, in order of precedence. */
const CONFIG_FILES = ['ts', 'mts', 'js', 'mjs', 'json'].map(
  (extension) => `hermes.config.${extension}`,
);

const OUTPUT_FLAGS = ['json', 'quiet', 'verbose', 'no-color', 'config'];

type Values = Record<string, unknown>;
type ParsingToken = Interfaces.ParserOutput['raw'][number];

export abstract class HermesCommand extends Command {
  static override enableJsonFlag = true;
  static override baseFlags = {
    quiet: Flags.boolean({
      char: 'q',
      helpGroup: 'GLOBAL',
      description: 'Print only the result, without progress.',
    }),
    verbose: Flags.boolean({
      char: 'v',
      helpGroup: 'GLOBAL',
      description: 'Print more detail, and stack traces for errors.',
    }),
    'no-color': Flags.boolean({
      helpGroup: 'GLOBAL',
      description: 'Disable colours, as NO_COLOR=1 does.',
    }),
    config: Flags.string({
      helpGroup: 'GLOBAL',
      description: 'Read default flags from this file instead of hermes.config.ts (or .js, .json).',
    }),
  };

  /** A command whose help would not fit one screen selects what `--help` shows. */
  static overview: Overview | undefined;

  /** Lists the flags that files added, so that an error can explain a flag that the user did not type. */
  #added: string | undefined;
  /** Whether the command's argument is a test file, whose options are then default flags. */
  protected readonly acceptsTestFile: boolean = false;
  protected verbosity: 'quiet' | 'normal' | 'verbose' = 'normal';

  /** Parses the command line together with the test file, the config file and the `x-hermes` block of a Compose project. */
  protected override async parse<F extends Values, B extends Values, A extends Values>(
    options?: Interfaces.Input<F, B, A>,
    argv = this.argv,
  ): Promise<Interfaces.ParserOutput<F, B, A>> {
    const words = await this.#withComposeFlags(
      await this.#withConfig(await this.#withTestFlags(argv)),
    );
    const input = options ?? (this.ctor as Interfaces.Input<F, B, A>);
    const flags = withUnescaping({
      ...this.ctor.baseFlags,
      ...input.flags,
    }) as Interfaces.FlagInput<F>;
    const parsed = await super.parse(
      { ...input, flags, enableJsonFlag: this.ctor.enableJsonFlag },
      escapeValues(words, flags),
    );
    for (const token of parsed.raw) token.input = unescapeValue(token.input);
    const { quiet, verbose }: Values = parsed.flags;
    this.verbosity = quiet === true ? 'quiet' : verbose === true ? 'verbose' : 'normal';
    if (this.verbosity === 'verbose' && this.#added !== undefined) this.progress(this.#added);
    return parsed;
  }

  async #withTestFlags(argv: string[]): Promise<string[]> {
    if (!this.acceptsTestFile || !argv.some((word) => /\.[cm]?[jt]s$/.test(word))) return argv;
    const { findTestArgument, readTestFlags } = await import('./test-flags.ts');
    const { toDefaultArguments } = await import('./config-file.ts');
    const flags = { ...this.ctor.baseFlags, ...this.ctor.flags };
    const invocation = { id: this.ctor.id, argv, flags };
    const at = findTestArgument(invocation);
    const file = argv[at];
    if (file === undefined) return argv;
    const added = toDefaultArguments(file, await readTestFlags(file), invocation);
    const rest = argv.toSpliced(at, 1);
    // This default is not written in the file, so no error should attribute it to the file.
    const isImplicit = (word: string): boolean => word === '--stop-on-violation';
    const explicit = added.filter((word) => !isImplicit(word));
    return this.#addArguments([file, ...added.filter(isImplicit), ...rest], file, explicit);
  }

  async #withConfig(argv: string[]): Promise<string[]> {
    // `hermes explore` defines its own `--config`.
    const ownFlags: object = this.ctor.flags ?? {};
    const at = 'config' in ownFlags ? -1 : argv.findIndex((word) => /^--config(=|$)/.test(word));
    const configArgument =
      at === -1 ? undefined : (/=(.*)/.exec(argv[at] ?? '')?.[1] ?? argv[at + 1]);
    const file = configArgument ?? CONFIG_FILES.find((name) => existsSync(name));
    if (file === undefined) return argv;
    const { readConfigArguments } = await import('./config-file.ts');
    const flags = { ...this.ctor.baseFlags, ...this.ctor.flags };
    const added = await readConfigArguments(file, { id: this.ctor.id, argv, flags }, this.config);
    return this.#addArguments(argv, file, added);
  }

  async #withComposeFlags(argv: string[]): Promise<string[]> {
    const flags = { ...this.ctor.baseFlags, ...this.ctor.flags };
    const files = argv.flatMap(
      (word, i) => (word === '--compose' ? argv[i + 1] : /^--compose=(.+)/.exec(word)?.[1]) ?? [],
    );
    if (files.length === 0 || !('address' in flags)) return argv;
    const { readComposeFlags } = await import('./compose-flags.ts');
    const { toDefaultArguments } = await import('./config-file.ts');
    const added = toDefaultArguments('x-hermes', await readComposeFlags(files), {
      id: this.ctor.id,
      argv,
      flags,
    });
    return this.#addArguments(argv, 'x-hermes', added);
  }

  #addArguments(argv: string[], source: string, added: readonly string[]): string[] {
    if (added.length === 0) return argv;
    const text = `${source} adds ${redactFlags(added).map(shellQuote).join(' ')}`;
    this.#added = this.#added === undefined ? text : `${this.#added}\n${text}`;
    const end = argv.indexOf('--');
    return argv.toSpliced(end === -1 ? argv.length : end, 0, ...added);
  }

  /** Prints the result on stdout, wrapped without breaking words. */
  override log(text = ''): void {
    super.log(fold(escapeBidi(rewriteCommands(text)), process.stdout.columns));
  }

  /** Prints the document of `--json`, which may contain text from an untrusted history. */
  protected override logJson(json: unknown): void {
    process.stdout.write(`${printableJson(json)}\n`);
  }

  /** Prints a note on stderr, so that stdout carries only the result. */
  note(line: string): void {
    process.stderr.write(`${fold(escapeBidi(rewriteCommands(line)), process.stderr.columns)}\n`);
  }

  /** Whether progress is suppressed. */
  protected get silent(): boolean {
    return this.verbosity === 'quiet' || this.jsonEnabled();
  }

  /** Prints progress on stderr, unless only the result is wanted. */
  progress(line: string): void {
    if (!this.silent) this.note(line);
  }

  /** Sets the exit code for a verdict. The process exits once its output is flushed. */
  exitWith(valid: boolean | 'unknown'): void {
    process.exitCode = valid === true ? EXIT.valid : valid === false ? EXIT.invalid : EXIT.unknown;
  }

  /** For a command that prints until it is stopped, and has neither a verdict nor anything to clean up. */
  protected exitWhenOutputCloses(): void {
    process.stdout.once('error', () => process.exit());
  }

  /** Asks for confirmation, and throws a `UserError` unless the user gives it. */
  async confirm(action: string): Promise<void> {
    const { confirm: askUser } = await import('./confirm.ts');
    const confirmed = this.jsonEnabled() ? undefined : await askUser(`${action}. Continue? [y/N] `);
    if (confirmed === undefined) throw new UserError(`${action}.`, 'Pass --yes to confirm.');
    if (!confirmed) throw new UserError('cancelled; nothing was changed.');
  }

  /** Opens a page in the browser, or prints the reason and the path if that fails. */
  async browse(file: string): Promise<void> {
    const { openPage } = await import('./open-page.ts');
    const failure = await openPage(file);
    if (failure !== undefined) this.note(`${failure}; open ${file} manually`);
  }

  /** Returns the flags as typed, quoted for a shell, without those named in `except`. */
  typed(raw: readonly ParsingToken[], except: readonly string[]): string[] {
    return raw.flatMap((token) => {
      if (token.type !== 'flag' || [...OUTPUT_FLAGS, ...except].includes(token.flag)) return [];
      const { flag, input } = token;
      // For a boolean flag, `input` is the flag itself.
      if (this.ctor.flags[flag]?.type === 'boolean') return [input];
      return [`--${flag}${input.startsWith('-') ? '=' : ' '}${shellQuote(input)}`];
    });
  }

  /** Prints the error, on stdout too under `--json`, and exits with its code. */
  protected override async catch(error: Error & { flags?: readonly string[] }): Promise<never> {
    const status = this.#withConfigNamed(this.#withHelp(toExitStatus(error), error));
    const text = formatExitStatus(status, error, this.#wantsStack());
    process.stderr.write(fold(rewriteCommands(text), process.stderr.columns));
    if (this.jsonEnabled() && status.message !== undefined) {
      const { message, hint } = status;
      this.logJson({ error: { message, hint: hint === undefined ? null : rewriteCommands(hint) } });
    }
    return this.exit(status.code);
  }

  #wantsStack(): boolean {
    return (
      process.env['DEBUG'] !== undefined ||
      this.verbosity === 'verbose' ||
      this.argv.includes('--verbose')
    );
  }

  #withConfigNamed(status: ExitStatus): ExitStatus {
    if (status.code !== EXIT.user || this.#added === undefined) return status;
    const sources = this.#added
      .split('\n')
      .filter((line) => mentionsSameFlag(line, status.message ?? ''));
    return { ...status, hint: [status.hint, ...sources].filter(Boolean).join('\n') };
  }

  /** Adds a hint to usage errors that have none: the likely intended flag and the help command. */
  #withHelp(status: ExitStatus, error: { flags?: readonly string[] }): ExitStatus {
    if (status.code !== EXIT.user || status.message === undefined || status.hint !== undefined) {
      return status;
    }
    const flags = Object.entries({ ...this.ctor.baseFlags, ...this.ctor.flags });
    const flagNames = [...flags.flatMap(([name, { hidden }]) => (hidden ? [] : name)), 'json'];
    const unknownFlag = error.flags?.[0]?.replace(/^-+/, '');
    const help = `${this.config.bin} ${(this.id ?? '').replaceAll(':', ' ')} --help-all`;
    const suggestion = didYouMean(unknownFlag, flagNames, (flag) => `--${flag}`);
    const hint = `${suggestion}All flags: ${help}`;
    return { ...status, hint };
  }
}

function mentionsSameFlag(a: string, b: string): boolean {
  const [first = [], second = []] = [a, b].map((text): string[] => text.match(/--[\w-]+/g) ?? []);
  return first.some((flag) => second.includes(flag));
}
