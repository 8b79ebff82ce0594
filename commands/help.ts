import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class HelpCommand extends HermesCommand {
  static override summary = 'explain a topic, a term or a command';
  static override strict = false;
  static override args = {
    word: Args.string({
      description:
        'a topic such as faults, any name in the output, or a command such as cluster up',
    }),
  };
  static override flags = {
    markdown: Flags.boolean({ description: 'print the reference of all commands as Markdown' }),
  };
  static override examples = [
    '<%= config.bin %> help faults',
    '<%= config.bin %> help kubernetes',
    '<%= config.bin %> help linearizable',
    '<%= config.bin %> help cluster up',
  ];

  async run(): Promise<object> {
    const { argv, flags } = await this.parse(HelpCommand);
    if (flags.markdown) {
      const { renderCommandReference } = await import('../src/cli/commands-page.ts');
      const markdown = renderCommandReference(this.config);
      // The document must not be wrapped to the terminal's width.
      if (!this.jsonEnabled()) process.stdout.write(markdown);
      return { markdown };
    }
    const { explain } = await import('../src/cli/explain.ts');
    return explain(argv.map(String), this.config, this.jsonEnabled());
  }
}
