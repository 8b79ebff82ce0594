import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Args, Flags } from '../../src/cli/oclif.ts';

export default class ClusterLogsCommand extends HermesCommand {
  static override summary = 'print node logs';
  static override examples = [
    '<%= config.bin %> cluster logs',
    '<%= config.bin %> cluster logs n2 --follow',
  ];
  static override args = {
    node: Args.string({
      description: 'the node whose log to print (default: all, each line prefixed with its node)',
    }),
  };
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
    lines: Flags.integer({
      char: 'n',
      summary: 'number of lines to print per node',
      default: 20,
      min: 0,
    }),
    follow: Flags.boolean({ char: 'f', summary: 'keep printing new lines as they are written' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ClusterLogsCommand);
    this.exitWhenOutputCloses();
    const { tailLogs, followLogs } = await import('../../src/cli/cluster/logs.ts');
    const logs = await tailLogs(flags.name, args.node, flags.lines);
    const prefix = (node: string): string => (args.node === undefined ? `${node}  ` : '');
    for (const { node, lines } of logs)
      for (const line of lines) this.log(`${prefix(node)}${line}`);
    if (flags.follow && !this.jsonEnabled())
      await followLogs(logs, (node, line) => this.log(`${prefix(node)}${line}`));
    return { logs };
  }
}
