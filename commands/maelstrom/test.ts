/** `hermes maelstrom test` runs a Maelstrom workload against a node program and applies Maelstrom's verdict rules. */
import type { TestResult } from '../../src/maelstrom/run-test.ts';
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { TEST_FLAGS } from '../../src/cli/maelstrom/test-flags.ts';
import { Flags } from '../../src/cli/oclif.ts';

const WORKLOADS = [
  'broadcast',
  'echo',
  'g-counter',
  'g-set',
  'kafka',
  'lin-kv',
  'pn-counter',
  'txn-list-append',
  'txn-rw-register',
  'unique-ids',
] as const;
export default class MaelstromTestCommand extends HermesCommand {
  static override summary = "test a node that speaks Maelstrom's protocol";
  static override description =
    "Accepts the flags of Maelstrom's test command and passes all other arguments to the node. Exits with 0 if the test is valid, 1 if it is invalid, 2 if the verdict is unknown, 254 on a usage error, and 255 if a node crashed. The results are saved in store/latest.";
  static override examples = [
    '<%= config.bin %> maelstrom test -w echo --bin examples/maelstrom/echo.ts --time-limit 5',
    '<%= config.bin %> maelstrom test --challenge 3c --bin examples/maelstrom/broadcast.ts',
    '<%= config.bin %> maelstrom test -w broadcast --bin ./node --node-count 5 --time-limit 20 --rate 10 --nemesis partition',
    '<%= config.bin %> maelstrom test -w lin-kv --bin ./raft.py --concurrency 2n -- --log-level debug',
  ];
  static override overview = {
    examples: 2,
    flags: [
      'workload',
      'bin',
      'challenge',
      'node-count',
      'concurrency',
      'time-limit',
      'rate',
      'nemesis',
      'latency',
    ],
  };
  static override strict = false;
  static override flags = {
    workload: Flags.option({
      char: 'w',
      summary: 'workload to run',
      options: WORKLOADS,
      default: 'lin-kv',
    })(),
    bin: Flags.string({ summary: 'node program to test', required: true }),
    challenge: Flags.string({
      summary:
        'use the flags and limits of a Fly.io challenge: 1, 2, 3a to 3e, 4, 5a to 5c, 6a to 6c',
    }),
    ...TEST_FLAGS,
  };

  async run(): Promise<object> {
    const maelstrom = await import('../../src/maelstrom/command.ts');
    const { testSession } = await import('../../src/cli/maelstrom/test-session.ts');
    const { challenge, flags, args } = await this.#parseArguments();
    const { options, notes } = maelstrom.testOptions(flags, args);
    for (const note of notes) this.note(note);
    return testSession(flags, async (session) => {
      let result: TestResult | undefined;
      for (let i = 0; i < flags['test-count']; i++) {
        const test = i === 0 ? options : { ...options, seed: `${options.seed}-${i}` };
        result = await session.run(test);
        const { dir, valid, document, crashed } = result;
        const quick = flags['quick-recovery'] || session.interrupted;
        const facts = { ...result, quick, options: test };
        const again = `To repeat the same requests, delays and partitions: --seed ${test.seed}`;
        this.log(await maelstrom.formatResults(result, { dir, facts, again }));
        if (challenge !== undefined)
          this.log(
            maelstrom.formatChallenge(
              `${flags.challenge} ${challenge.title}`,
              crashed.length === 0 && valid,
              maelstrom.measured(challenge, document),
            ),
          );
        this.log(maelstrom.closingLine(valid, crashed));
        if (valid !== true || crashed.length > 0) break;
      }
      return this.#finish(result as TestResult);
    });
  }

  /** Parses the command line. Explicit flags override those of the challenge. */
  async #parseArguments() {
    const { challengeNamed, flagsBeside } = await import('../../src/maelstrom/command.ts');
    const { keepLastOccurrences } = await import('../../src/cli/maelstrom/last-flags.ts');
    this.argv = keepLastOccurrences(this.argv, MaelstromTestCommand.flags);
    const first = await this.parse(MaelstromTestCommand);
    const name = first.flags.challenge;
    if (name === undefined) return { flags: first.flags, args: first.argv as string[] };
    const challenge = challengeNamed(name);
    const explicitFlags = new Set(
      first.raw.flatMap((word) => (word.type === 'flag' ? [word.flag] : [])),
    );
    const words = [...flagsBeside(challenge, explicitFlags), ...this.argv];
    const { flags, argv } = await this.parse(MaelstromTestCommand, words);
    return { challenge, flags, args: argv as string[] };
  }

  #finish({ valid, document, dir, crashed }: TestResult): object {
    this.exitWith(valid);
    if (crashed.length > 0) process.exitCode = 255;
    return { valid, folder: dir, crashed, results: document };
  }
}
