import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args } from '../src/cli/oclif.ts';

export default class NewCommand extends HermesCommand {
  static override summary =
    'create a test, a suite, a workload, a target or an HTTP client from a template';
  static override description =
    'A test describes the actions of your application and what must be true. A suite is a Compose project with test commands in any language. A generated test, workload or target runs without changes. A client describes the requests of an HTTP store in YAML. The comments explain each part. An existing file is never overwritten.';
  static override examples = [
    '<%= config.bin %> new test orders && <%= config.bin %> fuzz orders.hermes.ts',
    '<%= config.bin %> new workload',
    '<%= config.bin %> new target mystore && <%= config.bin %> fuzz --target ./mystore.ts',
    '<%= config.bin %> new workload tests/bank && <%= config.bin %> fuzz --workload ./tests/bank.ts',
    '<%= config.bin %> new client kv',
    '<%= config.bin %> new suite && <%= config.bin %> fuzz --compose suite/compose.yaml --suite',
  ];
  static override overview = { examples: 3 };
  static override args = {
    kind: Args.string({
      required: true,
      ignoreStdin: true,
      description: 'test, suite, workload, target or client',
    }),
    name: Args.string({
      ignoreStdin: true,
      description: 'path of the new file or directory (default: the value of KIND)',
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
