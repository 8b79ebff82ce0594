/** `hermes maelstrom doc`: the protocol and the workloads as pages to read. */
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class MaelstromDocCommand extends HermesCommand {
  static override summary = 'write down the protocol and the workloads, for whoever writes a node';
  static override description =
    'Writes protocol.md and workloads.md: every request with its answer, errors, services, and what makes a test invalid.';
  static override examples = [
    '<%= config.bin %> maelstrom doc',
    '<%= config.bin %> maelstrom doc --folder notes',
  ];
  static override flags = {
    folder: Flags.string({ summary: 'where to write them', default: 'doc' }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(MaelstromDocCommand);
    const { writePages } = await import('../../src/maelstrom/reference/pages.ts');
    const files = writePages(flags.folder);
    for (const file of files) this.log(file);
    return { files };
  }
}
