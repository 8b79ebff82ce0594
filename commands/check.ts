/** `hermes check HISTORY…`: judge saved histories. */
import type { ColumnMap } from '../src/history/formats/fields.ts';
import type { FileReport } from '../src/checkers/analyze/check-argument.ts';
import { EXIT, endingOf, endingText } from '../src/cli/ending.ts';
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args, Flags } from '../src/cli/oclif.ts';

export default class CheckCommand extends HermesCommand {
  static override aliases = ['analyze'];
  static override summary = 'judge recorded histories';
  static override description =
    "HISTORY is the folder of a run, a file in it, a history file (JSON lines, Jepsen's EDN, elle-cli's JSON, a log of Jepsen or Porcupine, a table, gzip of any), - for what is piped in, a seed, or nothing: the latest run. Ends with 0 when all are valid, 1 when one is invalid, 2 when one could not be judged. No code named by a history is loaded.";
  static override examples = [
    '<%= config.bin %> check histories/examples/valid.jsonl',
    '<%= config.bin %> check histories/examples/*.jsonl --verdict-only',
    '<%= config.bin %> check mine.jsonl --model counter --init 0',
    'xzcat history.edn.xz | <%= config.bin %> check -',
    '<%= config.bin %> check jepsen/history.edn --model cas-register --init 0 --algorithm wgl',
    '<%= config.bin %> check mine.csv --map process=client,f=action,start=began,end=ended',
    '<%= config.bin %> check txns.edn --model list-append --consistency-models snapshot-isolation',
  ];
  static override args = {
    history: Args.string({ multiple: true, description: 'what to judge; default: the latest run' }),
  };
  static override flags = {
    model: Flags.string({
      description:
        'register, cas-register, counter, append-list, multi-register, mutex, set, queue, unordered-queue, stack, append-kv, or a file: ./mine.ts; of transactions list-append, rw-register',
    }),
    checker: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description:
        'what to check: linearizable, elle (transactions), divergent, a property (set, set-full, counter, stats, …; docs/checkers.md lists them), or a file: ./mine.ts (default: what the history asks for, else what applies)',
    }),
    algorithm: Flags.option({
      options: ['auto', 'zones', 'frontier', 'wgl', 'linear', 'competition'] as const,
      default: 'auto',
      description:
        "how: per key the fastest that applies, only the linear ones, or only one of the searches; Knossos' linear stands for frontier, competition for auto",
    })(),
    'consistency-models': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description:
        'transactions: which models the history must not refute, by the names that Elle uses (default: strict-serializable)',
    }),
    'wfr-keys': Flags.boolean({
      description:
        'rw-register: what a transaction wrote to a key comes right after what it read of it (versions of each key by itself; so do the next two)',
    }),
    'sequential-keys': Flags.boolean({
      description: 'transactions: each key by itself is sequential, process by process',
    }),
    'linearizable-keys': Flags.boolean({
      description: 'transactions: each key by itself is linearizable',
    }),
    'log-pattern': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: "a regular expression that no line of the nodes' logs may match",
    }),
    init: Flags.string({
      description: 'initial value of every key, or of some: \'{"x":1,"y":2}\' (default: absent)',
    }),
    independent: Flags.option({
      options: ['auto', 'yes', 'no'] as const,
      description:
        'are the values [key value], as jepsen.independent makes them (default: by their shape, in histories of other tools)',
    })(),
    map: Flags.string({
      description:
        'columns of a table (CSV): process=client,f=op,… by name or number (default: by its first row); operations that have other names: read=0,write=1',
    }),
    'nil-read': Flags.option({
      options: ['any', 'unset'] as const,
      description:
        'a read of nil says nothing, or that the value was absent (default: unset; any in those of Jepsen, and where no read has an answer)',
    })(),
    'failed-cas': Flags.option({
      options: ['ignore', 'observed'] as const,
      default: 'ignore',
      description: 'a failed cas says nothing, or that the value was another one',
    })(),
    'timed-out': Flags.option({
      options: ['failed', 'unknown'] as const,
      description:
        'a failure that timed out did not happen, as recorded, or nobody knows (default: failed)',
    })(),
    'time-limit': Flags.integer({
      min: 1,
      description: 'seconds for each history (default: 60, and 1000 for each gigabyte)',
    }),
    steps: Flags.integer({
      min: 1,
      description: 'steps of a search per key (default: a million and 40 for each operation)',
    }),
    memory: Flags.string({ description: '512m, 8g (default: a quarter of the machine)' }),
    workers: Flags.integer({
      min: 1,
      description:
        'threads that judge several histories at a time, or keys of one where that pays (default: one for each core)',
    }),
    'verdict-only': Flags.boolean({
      description: 'one line for each history; large ones without witness and planted violations',
    }),
    page: Flags.boolean({
      allowNo: true,
      default: true,
      description:
        'write what is wrong with an invalid history beside it, as HTML (NAME.check.html); cycles of transactions as drawings too (NAME.cycles/)',
    }),
    open: Flags.boolean({ description: 'show what is wrong in the browser, or else the run' }),
    verify: Flags.boolean({
      description: 'let brute force confirm every key that is small enough',
    }),
    store: Flags.string({ default: 'histories', description: 'folder of the recorded runs' }),
  };

  async run(): Promise<object> {
    const { args, flags, raw } = await this.parse(CheckCommand);
    const { judgedBy } = await import('../src/report/check-flags.ts');
    const { memoryMb } = await import('../src/report/memory-flag.ts');
    const { checkArguments, isRead, shownPath } =
      await import('../src/checkers/analyze/check-argument.ts');
    const { documents, reportText, tally } = await import('../src/report/check-report.ts');
    const { checkProgress } = await import('../src/report/check-progress.ts');
    const { isFileWaiting } = await import('../src/history/spool.ts');
    const { wantsColor } = await import('../src/report/text.ts');
    const { verdictLine } = await import('../src/report/verdict-text.ts');
    const { verify, store } = flags;
    const memory = memoryMb(flags.memory);
    const judged = judgedBy(flags);
    const options = {
      ...judged,
      store,
      map: await mapOf(flags.map),
      verdictOnly: flags['verdict-only'],
      typed: this.typed(raw, ['page', 'open', 'store', 'verdict-only']),
      request: {
        ...judged.request,
        verify,
        limits: {
          bytes: (memory * 2 ** 20) / 2,
          ...(flags.steps !== undefined && { steps: flags.steps }),
        },
      },
      limits: {
        timeLimitS: flags['time-limit'] ?? 60,
        secondsPerGb: flags['time-limit'] === undefined ? 1000 : 0,
        memoryMb: memory,
        workers: flags.workers,
        ...(process.stderr.isTTY && { onProgress: checkProgress((line) => this.progress(line)) }),
      },
    };
    const color = wantsColor(process.stdout, process.env);
    const wanted = args.history ?? [undefined];
    if (args.history === undefined && isFileWaiting())
      this.note('standard input is not read: hermes check - judges it');
    const reports = [];
    const drawn = flags.page && !flags['verdict-only'];
    for await (const found of checkArguments(wanted, options)) {
      if (!isRead(found)) {
        reports.push(found);
        this.note(endingText(endingOf(found.error), found.error, false).trimEnd());
        continue;
      }
      const { located, checked } = found;
      const wrong = drawn && checked.verdict.valid === false;
      const report = wrong && located.pipe === undefined ? await withDrawings(found) : found;
      reports.push(report);
      const line = verdictLine(checked.verdict);
      const named = wanted.length > 1 ? `${line}   ${shownPath(located.history)}` : line;
      const brief = this.told === 'little' && checked.verdict.valid === true;
      this.log(
        flags['verdict-only'] || brief ? named : reportText(report, color, this.told === 'much'),
      );
      if (wanted.length > 1 && !flags['verdict-only'] && !brief) this.log('');
    }
    if (wanted.length > 1 && !flags['verdict-only']) this.log(tally(reports));
    const page = reports.filter(isRead).find((report) => report.page !== undefined)?.page;
    if (flags.open) await this.browse(page ?? (await pageOf(wanted[0], store)));
    const document = documents(reports);
    this.exitWith(document.valid);
    if (!reports.every(isRead)) process.exitCode = EXIT.user;
    return document;
  }
}

/** Of what is valid, or was not drawn. */
async function pageOf(argument: string | undefined, store: string): Promise<string> {
  const { pageFile } = await import('../src/report/html/read-report.ts');
  return pageFile(argument, store);
}

/** Tables are rare. */
async function mapOf(text: string | undefined): Promise<ColumnMap | undefined> {
  if (text === undefined) return undefined;
  const { columnMap } = await import('../src/history/formats/fields.ts');
  return columnMap(text);
}

/** Most histories are valid, and load nothing of what draws. */
async function withDrawings(found: FileReport): Promise<FileReport> {
  const drawing = await import('../src/report/draw-check.ts');
  return drawing.withDrawings(found);
}
