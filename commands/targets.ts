import { HermesCommand } from '../src/cli/hermes-command.ts';

export default class TargetsCommand extends HermesCommand {
  static override summary = 'list the systems that --target can test, and which are installed';
  static override description =
    'For each system, shows the installed version or the command that installs it, its modes (--mode) and the workloads that it supports (--workload).';
  static override examples = [
    '<%= config.bin %> targets',
    '<%= config.bin %> fuzz --target etcd --workload register',
    '<%= config.bin %> fuzz --target etcd --mode serializable --expect linearizable --workload register',
  ];

  async run(): Promise<object> {
    await this.parse(TargetsCommand);
    const { targetLines, listTargets } = await import('../src/runner/setup/target-list.ts');
    const targets = await listTargets();
    for (const line of targetLines(targets)) this.log(line);
    return { targets };
  }
}
