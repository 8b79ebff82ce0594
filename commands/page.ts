import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class PageCommand extends HermesCommand {
  static override summary = 'write the browser playground as one HTML file';
  static override description =
    'The playground simulates small clusters, lets you inject faults, and checks histories as hermes check does. It works from disk or from any web server, and sends no data anywhere.';
  static override examples = [
    '<%= config.bin %> page hermes.html',
    '<%= config.bin %> page --open',
  ];
  static override args = {
    file: Args.string({ default: 'hermes.html', description: 'output file' }),
  };
  static override flags = {
    open: Flags.boolean({ description: 'open the file in a browser' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(PageCommand);
    const { pageText } = await import('../src/kv/scene/page-text.ts');
    const { checkOutput } = await import('../src/history/check-output.ts');
    const { writeAtomically } = await import('../src/history/write-atomically.ts');
    checkOutput(args.file, 'playground');
    const text = await pageText();
    await writeAtomically(args.file, [text]);
    this.log(args.file);
    if (flags.open) await this.browse(args.file);
    return { file: args.file, bytes: Buffer.byteLength(text) };
  }
}
