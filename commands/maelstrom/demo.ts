/** `hermes maelstrom demo` runs every workload against the bundled example nodes. */
import type { Outcome } from '../../src/maelstrom/demos.ts';
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { TEST_FLAGS } from '../../src/cli/maelstrom/test-flags.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class MaelstromDemoCommand extends HermesCommand {
  static override summary = 'run every workload against the bundled example nodes';
  static override description =
    'Accepts the flags of hermes maelstrom test. Exits with 255 if a node crashed, 2 if a verdict was unknown, 1 if a test was invalid, and 0 otherwise. The nodes are in examples/maelstrom.';
  static override examples = [
    '<%= config.bin %> maelstrom demo',
    '<%= config.bin %> maelstrom demo --nemesis partition --nemesis-interval 2 --time-limit 10',
  ];
  static override overview = {
    flags: ['node-count', 'time-limit', 'rate', 'nemesis', 'nemesis-interval', 'latency', 'seed'],
  };
  static override flags = {
    ...TEST_FLAGS,
    'time-limit': Flags.integer({
      summary: 'duration of each test, in seconds',
      default: 5,
      min: 0,
    }),
    // At a lower rate, some operation type might never succeed in such a short test.
    rate: Flags.string({ summary: 'total requests per second across all clients', default: '50' }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(MaelstromDemoCommand);
    const { InitFailed, closingLine, testOptions } = await import('../../src/maelstrom/command.ts');
    const { DEMOS, demoExitCode, formatOutcomes } = await import('../../src/maelstrom/demos.ts');
    const { testSession } = await import('../../src/cli/maelstrom/test-session.ts');
    const outcomes = new Map<string, Outcome>();
    await testSession(flags, async (session) => {
      const rounds = Array.from({ length: flags['test-count'] }, () => DEMOS);
      for (const { workload, bin, args } of rounds.flat()) {
        if (session.interrupted) break;
        const { options } = testOptions({ ...flags, workload, bin }, args);
        try {
          const { dir, valid, crashed } = await session.run(options);
          this.log(`${workload.padEnd(16)} ${closingLine(valid, crashed)}`);
          outcomes.set(dir, crashed.length > 0 ? 'crashed' : OUTCOMES[`${valid}`]);
        } catch (error) {
          if (!(error instanceof InitFailed)) throw error;
          this.note(error.message);
          outcomes.set(workload, 'crashed');
        }
      }
    });
    this.log(`\n${formatOutcomes(outcomes)}`);
    process.exitCode = demoExitCode(outcomes);
    return Object.fromEntries(outcomes);
  }
}

const OUTCOMES = { true: 'successes', false: 'failures', unknown: 'unknown' } as const;
