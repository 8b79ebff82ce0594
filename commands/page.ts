/** `hermes page FILE`: hermes in a browser, as one file. */
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class PageCommand extends HermesCommand {
  static override summary = 'write hermes as a page for a browser, in one file';
  static override description =
    'The page plays small clusters that somebody may disturb, and judges histories as hermes check does. It opens from disk or from any web server, installs nothing and sends nothing anywhere.';
  static override examples = [
    '<%= config.bin %> page hermes.html',
    '<%= config.bin %> page --open',
  ];
  static override args = {
    file: Args.string({ default: 'hermes.html', description: 'where to write it' }),
  };
  static override flags = {
    open: Flags.boolean({ description: 'show it in the browser' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(PageCommand);
    const { pageText } = await import('../src/kv/scene/page-text.ts');
    const { expectWritable, writeWhole } = await import('../src/history/write-whole.ts');
    await expectWritable(args.file);
    const text = await pageText();
    await writeWhole(args.file, [text]);
    this.log(args.file);
    if (flags.open) await this.browse(args.file);
    return { file: args.file, bytes: Buffer.byteLength(text) };
  }
}
