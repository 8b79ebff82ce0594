import { Args, Flags } from '../src/cli/oclif.ts';
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { shellQuote } from '../src/base/shell-quote.ts';
import type { ReplayedScene } from '../src/kv/replay/replay-scene.ts';
import type { FindingVerdict } from '../src/search/findings/finding.ts';
import type { NamedTrace } from '../src/kv/replay/named-trace.ts';
import ExploreCommand from './explore.ts';
import FuzzCommand from './fuzz.ts';
import ReplayCommand from './replay.ts';

export default class FindingsCommand extends HermesCommand {
  static override summary = 'list and reproduce published anomalies of systems and protocols';
  static override description =
    "With a name, reproduces the anomaly on the installed system or on a protocol's state machines, then performs a control run with a mode or setting that prevents it. Exits with 0 if the anomaly occurred and the control run is valid.";
  static override examples = [
    '<%= config.bin %> findings',
    '<%= config.bin %> findings postgres-write-skew',
    '<%= config.bin %> findings redis-lost-writes --seed 7 --json',
    '<%= config.bin %> findings raft-members',
  ];
  static override args = { name: Args.string({ description: 'finding to reproduce' }) };
  static override flags = {
    seed: Flags.integer({
      default: 1,
      description: 'seed for the workload and the fault schedule',
    }),
    control: Flags.boolean({
      allowNo: true,
      default: true,
      description: 'also perform the control run',
    }),
    store: Flags.string({ default: 'histories', description: 'directory for the recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(FindingsCommand);
    const { FINDINGS, formatFindings, getFinding, isReproduced } =
      await import('../src/kv/bugs/findings.ts');
    if (args.name === undefined) {
      for (const line of formatFindings(FINDINGS)) this.log(line);
      return { findings: FINDINGS };
    }
    const finding = getFinding(args.name);
    const { findingArguments } = await import('../src/kv/bugs/finding-arguments.ts');
    const run = await findingArguments(finding.run);
    const control = await findingArguments(finding.holds);
    const rest = ['--seed', String(flags.seed), '--store', flags.store];
    const show = (argv: readonly string[], more: readonly string[]): Promise<FindingVerdict> =>
      finding.by === undefined
        ? this.#show(FuzzCommand, 'fuzz', [...argv, ...more, ...rest])
        : finding.by === 'replay'
          ? this.#replay(argv)
          : this.#show(ExploreCommand, 'explore', argv);
    const findingVerdict = await show(run, ['--stop-on-violation']);
    const controlVerdict = flags.control ? await show(control, []) : null;
    const reproduced = isReproduced(finding, findingVerdict);
    const status = finding.status === undefined ? '' : ` This is a ${finding.status}.`;
    const outcome = reproduced
      ? `Reproduced: ${finding.seen}.${status}`
      : 'Not reproduced this time; try another --seed.';
    this.log(`\n${outcome}`);
    if (controlVerdict !== null)
      this.log(`Control run: ${CONTROL_VERDICTS[String(controlVerdict.valid)]}.`);
    this.exitWith(!reproduced ? 'unknown' : controlVerdict === null || controlVerdict.valid);
    return { finding, seen: findingVerdict, held: controlVerdict };
  }

  /** Replays a playground link or a protocol trace. The result is invalid if an invariant is violated. */
  async #replay(argv: readonly string[]): Promise<FindingVerdict> {
    const replayed = await this.#show<NamedTrace | ReplayedScene>(ReplayCommand, 'replay', argv);
    return {
      ...replayed,
      valid: 'valid' in replayed ? replayed.valid : replayed.broken.length === 0,
    };
  }

  async #show<R = FindingVerdict>(
    command: new (argv: string[], config: typeof this.config) => { run(): Promise<object> },
    name: string,
    argv: readonly string[],
  ): Promise<R> {
    const json = this.jsonEnabled() ? ['--json'] : [];
    this.log(`\n$ ${this.config.bin} ${name} ${argv.map(shellQuote).join(' ')}`);
    return (await new command([...argv, ...json], this.config).run()) as R;
  }
}

const CONTROL_VERDICTS: Readonly<Record<string, string>> = {
  true: 'valid',
  false: 'invalid, which is unexpected',
  unknown: 'unknown',
};
