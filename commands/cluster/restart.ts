import { ChangeCommand } from '../../src/cli/cluster/change-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterRestartCommand extends ChangeCommand {
  static override summary = 'restart nodes that are down';
  static override description =
    'A restarted replica is a new incarnation with its old disk, and rejoins automatically. Waits until it serves, and fails if the data is lost or the replica makes no progress for 15 s.';
  static override examples = [
    '<%= config.bin %> cluster restart n2',
    '<%= config.bin %> cluster restart n2 n3 --name big',
  ];
  static override strict = false;
  static override usage = 'cluster restart NODE… [--name CLUSTER]';
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
  };

  async run(): Promise<object> {
    const { argv, flags } = await this.parse(ClusterRestartCommand);
    const { restartNodes } = await import('../../src/cli/cluster/restart.ts');
    return this.show(`cluster ${flags.name}`, (watch) =>
      restartNodes(flags.name, argv.map(String), watch),
    );
  }
}
