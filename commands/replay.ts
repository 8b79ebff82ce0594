/** `hermes replay RUN`: a recorded run, or a named trace of the protocol, once more. */
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ReplayCommand extends HermesCommand {
  static override summary = 'run a recorded run again, or step through a named trace';
  static override description =
    'RUN is the folder of a run, a file in it, a seed, or nothing: the latest run. A simulated run is repeated to the last byte, a real one as plan and seed. With --trace nothing is started: the steps that its replicas recorded (hermes fuzz --trace) are given to fresh machines, which must do the same; if they differ and the run was recorded under another revision of the protocol, the exit code is 2. A name as G3 or F1 shows that trace of the protocol step by step; so does a link to the page for browsers (hermes page). A scenario of nwtnni/paxos (a JSON file with steps as Start, Put, Get, Crash) is carried out as it stands, by simulated replicas unless --runtime says otherwise.';
  static override examples = [
    '<%= config.bin %> replay',
    '<%= config.bin %> replay histories/rmw/latest --trace',
    '<%= config.bin %> replay G3 --rules published',
    "<%= config.bin %> replay 'protocol=abd&nodes=3&seed=5&bug=one-too-few'",
    '<%= config.bin %> replay scenario.json --protocol raft --runtime process',
  ];
  static override args = {
    run: Args.string({ description: 'which run, or which trace; default: the latest run' }),
  };
  static override flags = {
    trace: Flags.boolean({ description: 'check the recorded steps against fresh machines' }),
    rules: Flags.option({
      options: ['ours', 'published'] as const,
      description: 'named traces: by our rules, or by those of the paper',
    })(),
    target: Flags.string({
      aliases: ['system'],
      description: 'another target than that of the run: ./target.ts',
    }),
    protocol: Flags.string({
      default: 'paxos',
      description: 'scenarios: what the replicas run',
    }),
    runtime: Flags.option({
      options: ['sim', 'auto', 'process', 'netns', 'docker'] as const,
      default: 'sim',
      description: 'scenarios: where they run',
    })(),
    store: Flags.string({ default: 'histories', description: 'folder of the recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ReplayCommand);
    const { isScene } = await import('../src/kv/replay/replay-scene.ts');
    if (args.run !== undefined && isScene(args.run)) return this.#scene(args.run);
    const { isTraceName } = await import('../src/kv/replay/named-trace.ts');
    if (args.run !== undefined && (await isTraceName(args.run)))
      return this.#named(args.run, flags.rules ?? 'ours');
    const { isTestFolder } = await import('../src/maelstrom/store/stored-test.ts');
    if (args.run !== undefined && isTestFolder(args.run)) return this.#nodes(args.run);
    if (flags.trace) return this.#trace(args.run, flags.store);
    const { replayRun, replayScenario, replayText } =
      await import('../src/kv/replay/replay-run.ts');
    const { readScenario } = await import('../src/kv/replay/scenario.ts');
    const scenario = args.run === undefined ? undefined : await readScenario(args.run);
    const { formatRun } = await import('../src/report/run-text.ts');
    const { pageOfRun } = await import('../src/report/html/run-page.ts');
    const { runFigure } = await import('../src/report/charts/throughput-figure.ts');
    const { listenToSignals } = await import('../src/cli/fuzz/signals.ts');
    const { plainView } = await import('../src/cli/fuzz/plain-view.ts');
    using signals = listenToSignals(() => this.note('finishing: the history so far is judged'));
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
              { run: args.run, store: flags.store, system: flags.target },
              options,
              view ?? {},
            )
          : await replayScenario(args.run as string, scenario, flags, options, view ?? {});
      view?.close();
      this.log(formatRun(replayed.result, { verbose: this.told === 'much' }));
      this.log(replayText(replayed));
      const { result, ...replay } = replayed;
      if (replay.same === false && !replay.otherVersion)
        throw new Error('a simulated run was not repeated to the byte');
      // A run that took another course does not show that the recorded one would pass now.
      const inconclusive = replay.same === false && result.verdict.valid === true;
      this.exitWith(inconclusive ? 'unknown' : result.verdict.valid);
      return { ...result.results, replay };
    } finally {
      view?.close();
    }
  }

  /** What the page for browsers plays. */
  async #scene(text: string): Promise<object> {
    const { replayScene } = await import('../src/kv/replay/replay-scene.ts');
    const replayed = await replayScene(text);
    this.log(replayed.diagram.trimEnd());
    const { valid, step } = replayed;
    this.log(valid ? `✔ every answer of ${step} steps is right` : `✘ wrong at step ${step}`);
    this.log(`page  ${replayed.page}`);
    this.exitWith(valid);
    return replayed;
  }

  /** A test of nodes that speak Maelstrom's protocol. */
  #nodes(folder: string): Promise<object> {
    const json = this.jsonEnabled() ? ['--json'] : [];
    return this.config.runCommand('maelstrom:replay', [folder, ...json]);
  }

  async #trace(run: string | undefined, store: string): Promise<object> {
    const { replayTrace, traceReplayText } = await import('../src/kv/replay/replay-trace.ts');
    const taken = await replayTrace(run, store);
    this.log(traceReplayText(taken));
    this.exitWith(taken.steps === 0 ? 'unknown' : taken.valid);
    return taken;
  }

  async #named(name: string, rules: 'ours' | 'published'): Promise<object> {
    const { namedTrace } = await import('../src/kv/replay/named-trace.ts');
    const { drawText } = await import('../src/base/diagram/draw-text.ts');
    const trace = await namedTrace(name, { rules });
    const broken = trace.broken.map(({ invariant, message }) => `${invariant}: ${message}`);
    const title = `${trace.name}, ${rules === 'ours' ? 'our rules' : 'the published rules'}: ${trace.about}`;
    this.log(drawText(trace.events, { clock: 'steps', title, notes: broken }).trimEnd());
    const { sceneOfTrace } = await import('../src/kv/replay/told-trace.ts');
    const { pageLink } = await import('../src/kv/scene/page-text.ts');
    const scene = sceneOfTrace(trace);
    if (scene === undefined) return trace;
    const page = await pageLink(scene);
    this.log(`page  ${page}`);
    return { ...trace, page };
  }
}
