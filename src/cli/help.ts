/** The help class that oclif loads. `-h` and `--help` fit one screen, and `--help-all` shows everything. */
import { fold } from '../base/fold.ts';
import { rewriteCommands } from '../base/invocation.ts';
import { FullHelp } from './help/full-help.ts';
import { listRootSections } from './help/root-help.ts';
import { abridge, ShortHelp } from './help/short-help.ts';
import { type Command, type CommandHelp, Help } from './oclif.ts';

export default class HermesHelp extends Help {
  protected showsAll = false;

  override async showHelp(argv: string[]): Promise<void> {
    this.showsAll = argv.includes('--help-all');
    const [first, second = ''] = argv.filter((word) => !word.startsWith('-'));
    // oclif skips the word `help`, and so would never show the help of that command.
    if (first === 'help' && !this.#isCommand(second))
      return this.showCommandHelp(this.config.findCommand('help', { must: true }));
    return super.showHelp(first === 'help' ? argv.toSpliced(argv.indexOf(first), 1) : argv);
  }

  #isCommand(id: string): boolean {
    return this.config.findCommand(id) !== undefined || this.config.findTopic(id) !== undefined;
  }

  protected override getCommandHelpClass(command: Command.Loadable): CommandHelp {
    return this.showsAll
      ? new FullHelp(command, this.config, this.opts)
      : new ShortHelp(abridge(command), this.config, this.opts);
  }

  /** Wraps lines without breaking words. */
  protected override log(...lines: string[]): void {
    super.log(fold(rewriteCommands(lines.join('\n')), process.stdout.columns));
  }

  protected override async showRootHelp(): Promise<void> {
    const sections = listRootSections(this.config, this.showsAll).map(([heading, body]) =>
      this.section(heading, body),
    );
    const { description = '' } = this.config.pjson;
    this.log([this.wrap(description, 0), ...sections].join('\n\n'));
  }
}
