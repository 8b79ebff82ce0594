import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args } from '../src/cli/oclif.ts';

export default class NewCommand extends HermesCommand {
  static override summary = 'create a workload or a target from a template';
  static override description =
    'The generated file runs without changes, and its comments explain each part. An existing file is never overwritten.';
  static override examples = [
    '<%= config.bin %> new workload',
    '<%= config.bin %> new target mystore && <%= config.bin %> fuzz --target ./mystore.ts --workload register',
    '<%= config.bin %> new workload tests/bank && <%= config.bin %> fuzz --workload ./tests/bank.ts',
  ];
  static override args = {
    kind: Args.string({ required: true, ignoreStdin: true, description: 'workload or target' }),
    name: Args.string({
      ignoreStdin: true,
      description: 'path of the new file (default: the value of KIND)',
    }),
  };

  async run(): Promise<object> {
    const { args } = await this.parse(NewCommand);
    const { writeNewFile } = await import('../src/cli/new-file.ts');
    const created = await writeNewFile(args.kind, args.name ?? args.kind);
    this.log(`✔ ${created.file}`);
    for (const line of created.uses) this.log(`  try          ${line}`);
    return created;
  }
}
