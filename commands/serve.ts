/** `hermes serve`: the recorded runs in a browser. */
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Flags } from '../src/cli/oclif.ts';

export default class ServeCommand extends HermesCommand {
  static override summary =
    'look at the recorded runs in a browser: find, compare, hand on, remove';
  static override description =
    'Serves a page on this machine alone. It lists the runs of the store, the newest first, those of Jepsen and Maelstrom too, shows how far a run is that goes on, and gives a run as one file. Ctrl-C ends it.';
  static override examples = [
    '<%= config.bin %> serve --open',
    '<%= config.bin %> serve --store ~/jepsen/store --port 8000',
  ];
  static override flags = {
    port: Flags.integer({
      char: 'p',
      min: 0,
      max: 65_535,
      description: 'port to listen at (default: 7400, or the next one that is free)',
    }),
    open: Flags.boolean({ description: 'show it in the browser' }),
    store: Flags.string({ default: 'histories', description: 'folder of the recorded runs' }),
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
    this.progress(`the runs in ${flags.store}, for this machine alone; Ctrl-C ends it`);
    if (flags.open) await this.browse(url);
    // A signal ends the process: nothing is open that would have to be put away.
    return new Promise<never>(() => undefined);
  }
}
