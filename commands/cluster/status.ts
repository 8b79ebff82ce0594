import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterStatusCommand extends HermesCommand {
  static override summary = 'show the nodes and active faults of running clusters';
  static override description =
    'Shows the members, the epoch (which increases with each membership change), the leader and the voters. For each node, it shows the state, the remaining read lease, the number of keys and how many of them have an update in flight. With --watch, refreshes every second until Ctrl-C.';
  static override examples = [
    '<%= config.bin %> cluster status',
    '<%= config.bin %> cluster status --watch',
    '<%= config.bin %> cluster status --name big --json',
  ];
  static override flags = {
    name: Flags.string({ summary: 'cluster name (default: all clusters)' }),
    watch: Flags.boolean({ summary: 'refresh every second', default: false }),
    password: Flags.boolean({
      summary: 'print only the password of a database that hermes started',
      exclusive: ['watch'],
    }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(ClusterStatusCommand);
    this.exitWhenOutputCloses();
    if (flags.password) {
      const { fetchPassword } = await import('../../src/cli/cluster/password.ts');
      const password = await fetchPassword(flags.name ?? 'default');
      this.log(password);
      return { password };
    }
    const { fetchReports, watchReports } = await import('../../src/cli/cluster/watch.ts');
    if (this.jsonEnabled()) {
      const reports = await fetchReports(flags.name);
      return flags.name === undefined ? { clusters: reports } : (reports[0] ?? {});
    }
    await watchReports(flags.name, flags.watch, (text) => this.log(text));
    return {};
  }
}
