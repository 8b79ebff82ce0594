import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class ConvertCommand extends HermesCommand {
  static override summary = "convert a history to another tool's format";
  static override description =
    'HISTORY is anything that hermes check accepts. The output contains the operations and the faults. If the format has no field for keys, they become part of the values.';
  static override examples = [
    '<%= config.bin %> convert histories/examples/valid.jsonl valid.edn',
    '<%= config.bin %> convert histories/examples/valid.jsonl valid.json --to elle',
  ];
  static override args = {
    history: Args.string({ required: true, description: 'history to convert' }),
    out: Args.string({ required: true, description: 'output file' }),
  };
  static override flags = {
    to: Flags.option({
      options: ['jsonl', 'edn', 'elle'] as const,
      description:
        'output format (default: from the extension of OUT: .jsonl, .edn or .json; add .gz to compress)',
    })(),
    map: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'CSV columns, as in process=client,f=op (default: from the header row)',
    }),
    assume: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'what an outcome in the file means, as in ErrNoKey=absent (see hermes check)',
    }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags } = await this.parse(ConvertCommand);
    const { convertHistory } = await import('../src/report/convert-history.ts');
    const result = await convertHistory(args.history, args.out, {
      ...flags,
      map: flags.map?.join(),
    });
    for (const note of result.notes) this.log(note);
    this.log(`${result.events} events written to ${result.out} (${result.format})`);
    return result;
  }
}
