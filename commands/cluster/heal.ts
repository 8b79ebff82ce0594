import { EXIT, HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterHealCommand extends HermesCommand {
  static override summary = 'heal faults and report their effects';
  static override description =
    'If no fault ids are given, heals every active fault except kills. Fails if one of them remains. Use "hermes cluster restart" to start killed nodes.';
  static override examples = [
    '<%= config.bin %> cluster heal',
    '<%= config.bin %> cluster heal --name big',
  ];
  static override strict = false;
  static override usage = 'cluster heal [FAULT…] [--name CLUSTER]';
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
  };

  async run(): Promise<object> {
    const { argv, flags } = await this.parse(ClusterHealCommand);
    const { healFaults, isUnhealed } = await import('../../src/cli/cluster/faults.ts');
    const { healed, lines } = await healFaults(flags.name, argv.map(String), (line) =>
      this.log(line),
    );
    for (const line of lines) this.log(line);
    if (healed.some(isUnhealed)) process.exitCode = EXIT.user;
    return { healed };
  }
}
