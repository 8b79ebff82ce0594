import { EXIT, HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterFaultCommand extends HermesCommand {
  static override summary = 'inject any --nemesis fault manually';
  static override description =
    'KIND[:SHAPE] has the same syntax as in --nemesis. The fault affects the listed nodes or all of their links; if none are listed, nodes are chosen at random. It lasts until "hermes cluster heal", or for the time given by --for.';
  static override examples = [
    '<%= config.bin %> cluster fault messages:lose --set percent=30',
    '<%= config.bin %> cluster fault link:delay n3 --set delayMs=50 --for 5s',
    '<%= config.bin %> cluster fault partition:bridge',
  ];
  static override strict = false;
  static override usage = 'cluster fault KIND[:SHAPE] [NODE…] [--set NAME=NUMBER] [--for TIME]';
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
    set: Flags.string({ summary: 'set a fault parameter, such as percent=30', multiple: true }),
    for: Flags.string({ summary: 'heal the fault after this time, such as 5s' }),
    seed: Flags.string({ summary: 'seed for random choices (default: a new seed)' }),
    yes: Flags.boolean({ char: 'y', summary: 'kill even the last copy of data in memory' }),
  };

  async run(): Promise<object> {
    const { argv, flags } = await this.parse(ClusterFaultCommand);
    const { applyFault, isUnhealed } = await import('../../src/cli/cluster/faults.ts');
    const confirm = flags.yes ? undefined : (action: string) => this.confirm(action);
    const { report } = await applyFault(
      flags.name,
      argv.map(String),
      { set: flags.set ?? [], seconds: flags.for, seed: flags.seed, confirm },
      (line) => this.log(line),
    );
    if (isUnhealed(report)) process.exitCode = EXIT.user;
    return report;
  }
}
