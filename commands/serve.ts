/** `hermes serve` shows the recorded runs in a browser. */
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Flags } from '../src/cli/oclif.ts';

export default class ServeCommand extends HermesCommand {
  static override summary = 'browse, compare, export and delete recorded runs in a browser';
  static override description =
    'Serves a web page on localhost. The page lists the runs in the store, newest first, including Jepsen and Maelstrom runs. It shows the progress of active runs and can export a run as a single file. Press Ctrl-C to stop.';
  static override examples = [
    '<%= config.bin %> serve --open',
    '<%= config.bin %> serve --store ~/jepsen/store --port 8000',
  ];
  static override flags = {
    port: Flags.integer({
      char: 'p',
      min: 0,
      max: 65_535,
      description: 'port to listen on (default: 7400, or the next free port)',
    }),
    open: Flags.boolean({ description: 'open the page in a browser' }),
    store: Flags.string({ default: 'histories', description: 'directory of recorded runs' }),
  };

  async run(): Promise<never> {
    const { flags } = await this.parse(ServeCommand);
    const { listen } = await import('../src/web/server/listen.ts');
    const { pageText } = await import('../src/kv/scene/page-text.ts');
    const { url } = await listen(
      {
        store: flags.store,
        checkerPage: pageText,
        onError: (error) => this.note(error.stack ?? error.message),
      },
      flags.port,
    );
    if (this.jsonEnabled()) this.logJson({ url, store: flags.store });
    else this.log(url);
    this.progress(`Serving the runs in ${flags.store} on localhost. Press Ctrl-C to stop.`);
    if (flags.open) await this.browse(url);
    // Nothing needs cleanup, so the default signal handlers can terminate the process.
    return new Promise<never>(() => undefined);
  }
}
