/** `hermes autocomplete`: the Tab key knows commands and flags. */
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args } from '../src/cli/oclif.ts';

export default class AutocompleteCommand extends HermesCommand {
  static override summary = 'let the shell complete commands and flags';
  static override description =
    "Writes what the Tab key completes into the user's cache folder, and prints the line that turns it on: it belongs into the start file of the shell. After an update of hermes call it once more.";
  static override examples = [
    '<%= config.bin %> autocomplete bash >> ~/.bashrc',
    '<%= config.bin %> autocomplete zsh >> ~/.zshrc',
  ];
  static override args = {
    shell: Args.string({
      options: ['bash', 'zsh', 'powershell'],
      ignoreStdin: true,
      description: 'for which shell; default: yours',
    }),
  };

  async run(): Promise<object> {
    const { args } = await this.parse(AutocompleteCommand);
    const { SHELLS, writeCompletion } = await import('../src/cli/completion.ts');
    const { pasteable } = await import('../src/base/pasteable.ts');
    const { UserError } = await import('../src/base/user-error.ts');
    const typed = args.shell ?? this.config.shell;
    const shell = SHELLS.find((each) => each === typed);
    if (shell === undefined)
      throw new UserError(
        `there is no completion for ${typed}.`,
        `There is for ${SHELLS.join(', ')}: hermes autocomplete bash`,
      );
    const line = await writeCompletion(this.config, shell);
    this.log(line);
    if (pasteable('hermes fuzz') !== 'hermes fuzz' && shell !== 'powershell')
      this.note(
        'It completes the word hermes, which is no command of your shell yet. Below that line: hermes() { npx --no -- hermes "$@"; }',
      );
    return { shell, line };
  }
}
