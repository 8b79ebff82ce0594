/**
 * Rewrites the commands in messages to match how the user invoked the program, such as `npx hermes fuzz` if `hermes` is
 * not on the PATH. Messages are written with plain `hermes` and passed through `rewriteCommands` before they are shown.
 */
let program = 'hermes';
/** Matches `hermes` when followed by one of its commands. It is undefined if nothing needs to be replaced. */
let commandPattern: RegExp | undefined;

/**
 * Records how the user invoked the program, and the list of its commands (such as `cluster up`). Called once at
 * startup.
 */
export function setInvocation(typed: string, commands: readonly string[]): void {
  const first = [...new Set(commands.map((command) => command.split(' ')[0] as string))];
  program = typed;
  commandPattern =
    typed === 'hermes'
      ? undefined
      : new RegExp(
          `${STANDALONE_WORD_LOOKBEHIND}hermes(?= (?:--help|--help-all|${first.join('|')})(?![\\w-])(?! ·))`,
          'g',
        );
}

/**
 * A lookbehind that excludes `hermes` inside a path or a longer word, or after a launcher such as `npx`. Help is
 * rewritten again after it has been wrapped, so a launcher may span lines.
 */
const STANDALONE_WORD_LOOKBEHIND = String.raw`(?<![\w./-])(?<!\b(?:npx|npx\s+--no\s+--|exec|yarn|bunx|bunx\s+--no-install)\s+)`;

/** Rewrites the commands in `text` so that the user can paste them into a shell. */
export function rewriteCommands(text: string): string {
  return commandPattern === undefined ? text : text.replaceAll(commandPattern, () => program);
}
