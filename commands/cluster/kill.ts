import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterKillCommand extends HermesCommand {
  static override summary = 'kill nodes (SIGKILL)';
  static override description =
    'A killed node keeps its disk. If the store keeps its data only in memory, asks for confirmation before it kills the last copy.';
  static override examples = [
    '<%= config.bin %> cluster kill n2',
    '<%= config.bin %> cluster kill n2 n3 --name big',
  ];
  static override strict = false;
  static override usage = 'cluster kill NODE… [--name CLUSTER]';
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
    yes: Flags.boolean({ char: 'y', summary: 'skip the confirmation prompt', default: false }),
  };

  async run(): Promise<object> {
    const { argv, flags } = await this.parse(ClusterKillCommand);
    const { killNodes } = await import('../../src/cli/cluster/nodes.ts');
    const { confirmKill } = await import('../../src/cli/cluster/last-copy.ts');
    const words = argv.map(String);
    if (!flags.yes) await confirmKill(flags.name, words, (action) => this.confirm(action));
    const { lines, ...result } = await killNodes(flags.name, words);
    for (const line of lines) this.log(line);
    return result;
  }
}
