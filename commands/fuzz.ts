import type { Batch } from '../src/cli/fuzz/fuzz-session.ts';
import type { Results } from '../src/harness/runner/results.ts';
import { FUZZ_FLAGS, TEST_ARGUMENT } from '../src/cli/fuzz/flags.ts';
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

  /** Runs the build given by `--against` with the same seed, and therefore the same plan, and compares the results. */
  async #against(first: Results, run: () => Promise<Batch>): Promise<object> {
    const { sideBySide } = await import('../src/report/side-by-side.ts');
    const second = (await run()).runs.at(-1)?.results ?? first;
    this.log(`\n${sideBySide([first, second])}`);
    const verdicts = [first.valid, second.valid];
    const valid = !verdicts.includes(false) && (verdicts.includes('unknown') ? 'unknown' : true);
    this.exitWith(valid);
    return { valid, results: [first, second] };
  }

  async run(): Promise<object> {
    const { args, flags } = await this.parse(FuzzCommand);
    const { runFuzzSession, printPlan } = await import('../src/cli/fuzz/fuzz-session.ts');
    const { toPlanRequest, toSessionOptions } = await import('../src/cli/fuzz/fuzz-flags.ts');
    const options = {
      ...toSessionOptions(flags),
      request: toPlanRequest(flags, args.test),
      quiet: this.jsonEnabled(),
      verbosity: this.verbosity,
      print: (line: string) => this.log(line),
      note: (line: string) => this.note(line),
    };
    if (flags['print-plan']) return printPlan(options);
    const modes = flags.mode?.split(',') ?? [];
    if (modes.length > 1) {
      const { compareModes } = await import('../src/cli/fuzz/compare-modes.ts');
      const comparison = await compareModes(options, modes);
      this.exitWith(
        comparison.valid === 'unknown' && flags['unknown-ok'] ? true : comparison.valid,
      );
      return comparison;
    }
    const againstRequest = {
      ...options.request,
      [flags.image === undefined ? 'bin' : 'image']: flags.against,
    };
    if (flags.against !== undefined) {
      const { prepareTest } = await import('../src/harness/plan/test-setup.ts');
      // Preparing the `--against` build now reports a missing one before the first run starts.
      await prepareTest(againstRequest);
    }
    const { valid, toothless, runs, simulated, shard } = await runFuzzSession(options);
    const first = runs.at(-1)?.results;
    if (flags.against !== undefined && first !== undefined)
      return await this.#against(first, () =>
        runFuzzSession({ ...options, seed: first.seed, request: againstRequest }),
      );
    this.exitWith(valid === 'unknown' && flags['unknown-ok'] ? true : valid);
    const page = runs.at(-1)?.results.files['report'];
    if (flags.open && page !== undefined) await this.browse(page);
    if (simulated !== undefined) {
      const { seeds, ...batch } = simulated;
      return { shard, ...batch, results: seeds };
    }
    const results = runs.map((run) => run.results);
    return flags.runs === 1 && flags.seeds === undefined
      ? (results[0] ?? {})
      : { shard, valid, toothless, results };
  }
}
