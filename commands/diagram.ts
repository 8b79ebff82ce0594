import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class DiagramCommand extends HermesCommand {
  static override summary = 'draw a sequence diagram of a traced run';
  static override description =
    'RUN is the directory of a traced run (hermes fuzz --trace), a file in it, or a seed; the default is the latest run. Without --key, --from and --to, the diagram shows the offending key of an invalid run, or one update of a valid run.';
  static override examples = [
    '<%= config.bin %> diagram',
    '<%= config.bin %> diagram --key k3 --from 812 --to 850 --svg k3.svg',
    '<%= config.bin %> diagram --cluster default --key greeting',
  ];
  static override args = {
    run: Args.string({ description: 'run to draw (default: the latest)' }),
  };
  static override flags = {
    key: Flags.string({ description: 'show only messages about this key, for example k3' }),
    from: Flags.integer({ description: 'start time, in milliseconds since the start of the run' }),
    to: Flags.integer({ description: 'end time, in milliseconds since the start of the run' }),
    all: Flags.boolean({
      description: 'include messages that concern no key, such as heartbeats and membership votes',
    }),
    rows: Flags.integer({
      min: 10,
      description: 'omit the middle of a diagram that has more rows than this (default: 120)',
    }),
    svg: Flags.string({ description: 'also write the diagram to this SVG file' }),
    cluster: Flags.string({ description: 'draw the current trace of this running cluster' }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(DiagramCommand);
    const { diagramRun } = await import('../src/kv/replay/diagram-run.ts');
    const diagram = await diagramRun({ ...flags, run: args.run });
    this.log(diagram.text.trimEnd());
    return diagram;
  }
}
