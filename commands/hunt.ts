import { HermesCommand } from '../src/cli/hermes-command.ts';
import { HUNT_FLAGS } from '../src/cli/hunt/flags.ts';
import type { HuntResult } from '../src/search/hunt/hunt-result.ts';
import { TEST_ARGUMENT } from '../src/cli/fuzz/flags.ts';

export default class HuntCommand extends HermesCommand {
  static override summary = 'search for bugs with varied runs, within a time budget';
  static override description =
    'Each run is a hermes fuzz command whose workload, mode, server settings and faults are drawn from a seed. The flags that you give stay fixed. Failures are grouped by signature and shrunk, and passing runs are discarded. Ctrl-C prints the results so far.';
  static override examples = [
    '<%= config.bin %> hunt --runtime sim --protocol raft --for 1m',
    '<%= config.bin %> new test tickets && <%= config.bin %> hunt tickets.hermes.ts --for 3m',
    '<%= config.bin %> hunt --target etcd --for 10m',
    "<%= config.bin %> hunt --compose compose.yaml --address 'postgres://app@db*:5432/shop' --for 8h",
    "<%= config.bin %> hunt --kubernetes db.yaml --context dev --address 'etcd://db-*' --for 1h",
    '<%= config.bin %> hunt --target etcd --for 1h --known known.txt --junit hermes.xml',
  ];
  static override overview = {
    examples: 2,
    flags: [
      'target',
      'compose',
      'address',
      'runtime',
      'workload',
      'nemesis',
      'expect',
      'for',
      'jobs',
      'known',
    ],
  };
  static override args = TEST_ARGUMENT;
  static override flags = HUNT_FLAGS;
  protected override readonly acceptsTestFile = true;

  async run(): Promise<HuntResult> {
    const { args, flags } = await this.parse(HuntCommand);
    const { toHuntOptions } = await import('../src/cli/hunt/hunt-flags.ts');
    const { runHunt } = await import('../src/cli/hunt/hunt-session.ts');
    const { formatHunt } = await import('../src/report/hunt/hunt-text.ts');
    const { toHuntSuite } = await import('../src/report/hunt/hunt-junit.ts');
    const { reportVerdict } = await import('../src/cli/report-verdict.ts');
    const { result } = await reportVerdict(this, { ...flags, ...args }, async () => {
      const options = await toHuntOptions(
        { ...flags, test: args.test },
        {
          json: this.jsonEnabled(),
          verbosity: this.verbosity,
          note: (line) => this.note(line),
        },
      );
      const hunt = await runHunt(options);
      this.log(formatHunt(hunt, options));
      return { result: hunt, suite: toHuntSuite(hunt) };
    });
    if (flags.open) await this.browse(result.files['report'] ?? '');
    return result;
  }
}
