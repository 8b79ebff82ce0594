import type { StopResult } from '../../src/cli/cluster/down.ts';
import { EXIT, HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterDownCommand extends HermesCommand {
  static override summary = 'stop a cluster and remove it';
  static override description =
    'Stops the nodes, heals every fault and deletes the data and logs. If the data may hold your keys, moves it aside instead, and prints how to use or delete it.';
  static override examples = [
    '<%= config.bin %> cluster down',
    '<%= config.bin %> cluster down --all',
  ];
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
    all: Flags.boolean({
      summary: 'stop every cluster and clean up after crashed ones',
      default: false,
    }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(ClusterDownCommand);
    const { stopAllClusters, stopCluster } = await import('../../src/cli/cluster/down.ts');
    const { describeSavedData } = await import('../../src/cluster/state/saved-data.ts');
    const stopped: StopResult[] = [];
    const report = (result: StopResult): void => {
      const { name, left, saved, lost } = result;
      stopped.push(result);
      this.log(`✔ cluster ${name} is down`);
      if (saved !== undefined) this.log(`  ${describeSavedData(saved)}`);
      if (lost === true) this.log('  its keys were only in memory, and are lost');
      for (const resource of left) this.note(`  could not be removed: ${resource}`);
    };
    if (flags.all) await stopAllClusters(report);
    else report(await stopCluster(flags.name));
    if (stopped.length === 0) this.log('no cluster is running');
    if (stopped.some(({ left }) => left.length > 0)) process.exitCode = EXIT.internal;
    return { stopped };
  }
}
