/** `hermes targets`: systems that hermes can test beside its own. */
import { HermesCommand } from '../src/cli/hermes-command.ts';

export default class TargetsCommand extends HermesCommand {
  static override summary = 'systems of others that --target tests, and what is installed';
  static override description =
    'For each: the version found here or the line that installs it, the ways to use it (--mode) and what clients can ask of it (--workload).';
  static override examples = [
    '<%= config.bin %> targets',
    '<%= config.bin %> fuzz --target etcd --workload register',
    '<%= config.bin %> fuzz --target etcd --mode serializable --expect linearizable --workload register',
  ];

  async run(): Promise<object> {
    await this.parse(TargetsCommand);
    const { targetLines, targetList } = await import('../src/harness/plan/target-list.ts');
    const targets = await targetList();
    for (const line of targetLines(targets)) this.log(line);
    return { targets };
  }
}
