import { FUZZ_FLAGS, TEST_ARGUMENT } from '../src/cli/fuzz/flags.ts';
import type { SessionOptions } from '../src/cli/fuzz/fuzz-session.ts';
import { HermesCommand } from '../src/cli/hermes-command.ts';

export default class FuzzCommand extends HermesCommand {
  static override aliases = ['test'];
  static override summary = 'run a workload while injecting faults, then check the history';
  static override description =
    'Starts a cluster and removes it afterwards, unless --cluster or --address names a running one. The default faults are partitions, pauses, kills, dropped connections, and faults that affect individual messages.';
  static override examples = [
    '<%= config.bin %> fuzz --concurrency 10 --ops 2000',
    '<%= config.bin %> fuzz --nodes 3 --nemesis partition,kill --time-limit 20',
    '<%= config.bin %> fuzz --runtime sim --bug read-while-invalid --seed 1',
    '<%= config.bin %> new test orders && <%= config.bin %> fuzz orders.hermes.ts',
    "<%= config.bin %> fuzz --compose compose.yaml --address 'postgres://app@db*:5432/shop'",
    "<%= config.bin %> fuzz --kubernetes db.yaml --context dev --address 'postgres://app@db-rw/shop'",
    "<%= config.bin %> fuzz --namespace staging --context dev --selector app=db --address 'redis://db-*'",
    '<%= config.bin %> fuzz --address postgres://app@localhost/shop --workload booking.sql --mode read-committed,serializable',
    '<%= config.bin %> fuzz --runtime sim --nemesis swarm --seeds 1..500',
    '<%= config.bin %> fuzz --nemesis kill:one --rate 1500 --time-limit 10 --nemesis-interval 3',
    "<%= config.bin %> fuzz --workload append --nemesis 'partition:[one-way,bridge],pause' --seeds 1..10",
  ];
  static override overview = {
    examples: 4,
    flags: [
      'target',
      'compose',
      'address',
      'runtime',
      'nodes',
      'workload',
      'concurrency',
      'ops',
      'time-limit',
      'nemesis',
      'expect',
      'seed',
      'seeds',
    ],
  };
  static override args = TEST_ARGUMENT;
  static override flags = FUZZ_FLAGS;
  protected override readonly acceptsTestFile = true;

  async run(): Promise<object> {
    const { args, flags } = await this.parse(FuzzCommand);
    const { toPlanRequest, toSessionOptions } = await import('../src/cli/fuzz/fuzz-flags.ts');
    const { warnOfUnusedFlags } = await import('../src/cli/fuzz/unused-flags.ts');
    const readOptions = (): SessionOptions => {
      const request = toPlanRequest(flags, args.test);
      for (const warning of warnOfUnusedFlags(flags, request)) this.note(warning);
      return {
        ...toSessionOptions(flags),
        request,
        quiet: this.jsonEnabled(),
        verbosity: this.verbosity,
        print: (line) => this.log(line),
        note: (line) => this.note(line),
      };
    };
    if (flags['print-plan'])
      return (await import('../src/cli/fuzz/fuzz-session.ts')).printPlans(readOptions());
    const { reportVerdict } = await import('../src/cli/report-verdict.ts');
    const { runVariants } = await import('../src/cli/fuzz/run-variants.ts');
    const { readKnown } = await import('../src/cli/read-known.ts');
    const { document, page } = await reportVerdict(this, { ...flags, ...args }, async () => {
      const options = readOptions();
      const knownSignatures = [...(await readKnown(flags.known))];
      // A run that ended at a known failure would pass without the rest of its test.
      const stopOnViolation = options.stopOnViolation === true && knownSignatures.length === 0;
      return runVariants({ ...options, knownSignatures, stopOnViolation });
    });
    if (flags.open && page !== undefined) await this.browse(page);
    else if (flags.open) this.note('warning: --open has no effect, because no report was written');
    return document;
  }
}
