/** `hermes maelstrom doc` writes reference pages for the protocol and the workloads. */
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class MaelstromDocCommand extends HermesCommand {
  static override summary = 'write reference pages for the protocol and the workloads';
  static override description =
    'Writes protocol.md and workloads.md, which describe every request and response, the errors, the services, and what makes a test invalid.';
  static override examples = [
    '<%= config.bin %> maelstrom doc',
    '<%= config.bin %> maelstrom doc --output notes',
  ];
  static override flags = {
    output: Flags.string({ summary: 'output directory', default: 'doc' }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(MaelstromDocCommand);
    const { writePages } = await import('../../src/maelstrom/reference/pages.ts');
    const files = writePages(flags.output);
    for (const file of files) this.log(file);
    return { files };
  }
}
