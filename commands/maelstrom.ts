/** `hermes maelstrom` without a valid subcommand lists the available ones. */
import { HermesCommand } from '../src/cli/hermes-command.ts';

export default class MaelstromCommand extends HermesCommand {
  static override summary = 'run Maelstrom tests without the JVM';
  static override description =
    'Use "hermes maelstrom" in place of "maelstrom" or "java -jar maelstrom.jar" in any Maelstrom command line.';
  static override examples = [
    '<%= config.bin %> maelstrom test -w echo --bin examples/maelstrom/echo.ts --time-limit 5',
    '<%= config.bin %> maelstrom test --challenge 3c --bin examples/maelstrom/broadcast.ts',
  ];
  static override strict = false;

  async run(): Promise<void> {
    const { argv } = await this.parse(MaelstromCommand);
    const { UserError } = await import('../src/base/user-error.ts');
    const names = this.config.commandIDs
      .filter((id) => id.startsWith('maelstrom:'))
      .map((id) => id.slice('maelstrom:'.length));
    const [name] = argv as string[];
    const problem = name === undefined ? 'No command given' : `Unknown command "${name}"`;
    throw new UserError(`${problem}.`, `Commands: ${names.join(', ')}.`);
  }
}
