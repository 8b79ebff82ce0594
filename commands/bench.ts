/** `hermes bench` compares the throughput and latency of stores under the same load. */
import { shellQuote } from '../src/base/shell-quote.ts';
import { UserError } from '../src/base/user-error.ts';
import { BENCH_FLAGS } from '../src/cli/bench/flags.ts';
import { HermesCommand } from '../src/cli/hermes-command.ts';

export default class BenchCommand extends HermesCommand {
  static override summary = 'compare the throughput and latency of stores under the same load';
  static override description =
    'Starts a cluster for each store, applies the same load to each in turn, and destroys the clusters. Each metric is the median over the rounds, shown with its spread. Latency is also reported separately for reads, writes and read-modify-writes.';
  static override examples = [
    '<%= config.bin %> bench --quick',
    '<%= config.bin %> bench --protocol hermes,raft --nodes 3 --keys 1000 --quick',
    '<%= config.bin %> bench --protocol hermes,craq,zab:local --writes 5,50',
    '<%= config.bin %> bench --ycsb a --nodes 3,5',
    '<%= config.bin %> bench --protocol hermes --target redis,etcd,zookeeper',
    '<%= config.bin %> bench --protocol hermes,raft --crash leader',
    '<%= config.bin %> bench --figures paper --page figures.html',
    '<%= config.bin %> bench --protocol hermes,raft --regions example',
    '<%= config.bin %> bench --figures wan --page wan.html',
    '<%= config.bin %> bench --compare before.json after.json',
  ];
  static override overview = {
    examples: 2,
    flags: [
      'protocol',
      'target',
      'nodes',
      'writes',
      'ycsb',
      'concurrency',
      'rate',
      'time',
      'quick',
      'page',
    ],
  };
  static override flags = BENCH_FLAGS;

  async run(): Promise<object> {
    const { flags } = await this.parse(BenchCommand);
    if (flags.compare !== undefined) return this.#compare(flags.compare);
    const { checkOutput } = await import('../src/history/check-output.ts');
    const { writeAtomically } = await import('../src/history/write-atomically.ts');
    checkOutput(flags.page, 'html', [flags['request-file']]);
    const { runBenchSession } = await import('../src/cli/bench/bench-session.ts');
    const { benchText } = await import('../src/report/bench/bench-text.ts');
    const { benchPage } = await import('../src/report/bench/bench-page.ts');
    const { wanPage } = await import('../src/report/bench/wan-page.ts');
    const document = await runBenchSession(flags, {
      command: ['hermes bench', ...this.argv.map(shellQuote)].join(' '),
      // A benchmark takes a long time, so progress is printed even with --json.
      progress: (line) => (this.verbosity === 'quiet' ? undefined : this.note(line)),
    });
    this.log(benchText(document));
    const { wan } = document;
    if (flags.page !== undefined)
      await writeAtomically(flags.page, [
        wan === undefined ? benchPage(document) : wanPage(document, wan),
      ]);
    return document;
  }

  async #compare(files: readonly string[]): Promise<object> {
    const [before, after, extra] = files;
    if (before === undefined || after === undefined || extra !== undefined)
      throw new UserError(
        '--compare requires exactly two files.',
        'Give the older file first: hermes bench --compare before.json after.json',
      );
    const { readDocument } = await import('../src/bench/document.ts');
    const { compare } = await import('../src/bench/compare.ts');
    const { compareText } = await import('../src/report/bench/compare-text.ts');
    const comparison = compare(await readDocument(before), await readDocument(after));
    this.log(compareText(comparison));
    this.exitWith(comparison.valid);
    return comparison;
  }
}
