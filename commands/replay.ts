import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ReplayCommand extends HermesCommand {
  static override summary = 'repeat a recorded run, or step through a named trace';
  static override description =
    'RUN is a run directory, a file in it, or a seed; the default is the latest run. A simulated run or one of --exact is repeated exactly, and any other with the same plan and seed. With --trace no cluster is started: the steps recorded by hermes fuzz --trace are fed to fresh state machines, which must produce the same effects. If they differ and the run was recorded under another protocol revision, the exit code is 2. RUN may also be the name of a protocol trace, such as G3 or F1, or a playground link (hermes page); both are shown step by step. A scenario file from nwtnni/paxos (JSON with steps such as Start, Put, Get and Crash) runs on simulated replicas unless --runtime says otherwise.';
  static override examples = [
    '<%= config.bin %> replay',
    '<%= config.bin %> replay histories/rmw/latest --trace',
    '<%= config.bin %> replay histories/latest --shell-at 812',
    '<%= config.bin %> replay G3 --rules published',
    "<%= config.bin %> replay 'protocol=abd&nodes=3&seed=5&bug=one-too-few'",
    '<%= config.bin %> replay scenario.json --protocol raft --runtime process',
  ];
  static override args = {
    run: Args.string({ description: 'run or trace to replay (default: the latest run)' }),
  };
  static override flags = {
    trace: Flags.boolean({ description: 'check the recorded steps against fresh state machines' }),
    'shell-at': Flags.integer({
      min: 0,
      description: 'runs of --exact: stop just before this event, and open a shell in the cluster',
      exclusive: ['trace', 'target'],
    }),
    rules: Flags.option({
      options: ['ours', 'published'] as const,
      description: "named traces: use the corrected rules (ours) or the paper's (published)",
    })(),
    yes: Flags.boolean({ description: 'inject faults into running pods without asking' }),
    target: Flags.string({
      aliases: ['system'],
      description: "use this target instead of the run's, for example ./target.ts",
    }),
    protocol: Flags.string({
      default: 'paxos',
      description: 'scenarios: protocol of the replicas',
    }),
    runtime: Flags.option({
      options: ['sim', 'auto', 'process', 'netns', 'docker'] as const,
      default: 'sim',
      description: 'scenarios: runtime of the replicas',
    })(),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ReplayCommand);
    const { isScene } = await import('../src/kv/replay/replay-scene.ts');
    if (args.run !== undefined && isScene(args.run)) return this.#replayScene(args.run);
    const { isTraceName } = await import('../src/kv/replay/named-trace.ts');
    if (args.run !== undefined && (await isTraceName(args.run)))
      return this.#replayNamed(args.run, flags.rules ?? 'ours');
    const { isTestDirectory } = await import('../src/maelstrom/store/stored-test.ts');
    if (args.run !== undefined && isTestDirectory(args.run)) return this.#replayMaelstrom(args.run);
    if (flags.trace) return this.#replayTrace(args.run, flags.store);
    const { replayRun, replayScenario, formatReplay } =
      await import('../src/kv/replay/replay-run.ts');
    const { readScenario } = await import('../src/kv/replay/scenario.ts');
    const scenario = args.run === undefined ? undefined : await readScenario(args.run);
    if (scenario === undefined && flags.target === undefined) {
      const { replayInGuest } = await import('../src/cli/replay/replay-in-guest.ts');
      const replayed = await replayInGuest({
        ...{
          run: args.run,
          store: flags.store,
          shellAt: flags['shell-at'],
          verbose: this.verbosity === 'verbose',
        },
        print: (text) => this.log(text),
        note: (line) => this.progress(line),
      });
      if (replayed !== undefined) {
        this.exitWith(replayed.valid);
        return replayed.document;
      }
    }
    const { formatRun } = await import('../src/report/run-text.ts');
    const { pageOfRun } = await import('../src/report/html/run-page.ts');
    const { runFigure } = await import('../src/report/charts/throughput-figure.ts');
    const { listenToSignals } = await import('../src/cli/fuzz/signals.ts');
    const { plainView } = await import('../src/cli/fuzz/plain-view.ts');
    using signals = listenToSignals(() => this.note('stopping: checking the history so far'));
    const view = this.silent ? undefined : plainView((line) => this.note(line));
    try {
      const options = {
        store: flags.store,
        keep: 'never',
        allowMissingFaults: true,
        check: { timeLimitS: undefined, memoryMb: undefined },
        draw: runFigure,
        page: pageOfRun,
        interrupt: signals.interrupt,
        abort: signals.abort,
      } as const;
      const replayed =
        scenario === undefined
          ? await replayRun(
              { run: args.run, store: flags.store, system: flags.target, yes: flags.yes },
              options,
              view ?? {},
            )
          : await replayScenario(args.run as string, scenario, flags, options, view ?? {});
      view?.close();
      this.log(formatRun(replayed.result, { verbose: this.verbosity === 'verbose' }));
      this.log(formatReplay(replayed));
      const { result, ...replay } = replayed;
      if (replay.same === false && !replay.otherVersion)
        throw new Error('a simulated run was not reproduced exactly');
      // If the replay diverged from the recorded run, a valid verdict does not show that the recorded run would pass
      // now.
      const inconclusive = replay.same === false && result.verdict.valid === true;
      this.exitWith(inconclusive ? 'unknown' : result.verdict.valid);
      return { ...result.results, replay };
    } finally {
      view?.close();
    }
  }

  /** Replays a playground link. */
  async #replayScene(text: string): Promise<object> {
    const { replayScene } = await import('../src/kv/replay/replay-scene.ts');
    const replayed = await replayScene(text);
    this.log(replayed.diagram.trimEnd());
    const { valid, step } = replayed;
    this.log(
      valid ? `✔ all responses in ${step} steps are correct` : `✘ violation at step ${step}`,
    );
    this.log(`page  ${replayed.page}`);
    this.exitWith(valid);
    return replayed;
  }

  /** Replays a stored Maelstrom test. */
  #replayMaelstrom(dir: string): Promise<object> {
    const json = this.jsonEnabled() ? ['--json'] : [];
    return this.config.runCommand('maelstrom:replay', [dir, ...json]);
  }

  async #replayTrace(run: string | undefined, store: string): Promise<object> {
    const { replayTrace, formatTraceReplay } = await import('../src/kv/replay/replay-trace.ts');
    const replayed = await replayTrace(run, store);
    this.log(formatTraceReplay(replayed));
    this.exitWith(replayed.steps === 0 ? 'unknown' : replayed.valid);
    return replayed;
  }

  async #replayNamed(name: string, rules: 'ours' | 'published'): Promise<object> {
    const { runNamedTrace } = await import('../src/kv/replay/named-trace.ts');
    const { drawText } = await import('../src/base/diagram/draw-text.ts');
    const trace = await runNamedTrace(name, { rules });
    const violations = trace.broken.map(({ invariant, message }) => `${invariant}: ${message}`);
    const title = `${trace.name}, ${rules === 'ours' ? 'corrected rules' : 'published rules'}: ${trace.about}`;
    this.log(drawText(trace.events, { clock: 'steps', title, notes: violations }).trimEnd());
    const { sceneOfTrace } = await import('../src/kv/replay/trace-scene.ts');
    const { pageLink } = await import('../src/kv/scene/page-text.ts');
    const scene = sceneOfTrace(trace);
    if (scene === undefined) return trace;
    const page = await pageLink(scene);
    this.log(`page  ${page}`);
    return { ...trace, page };
  }
}
