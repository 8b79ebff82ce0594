/** `hermes maelstrom serve`: recorded tests in a browser. */
import { once } from 'node:events';
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class MaelstromServeCommand extends HermesCommand {
  static override summary = 'show recorded tests in a browser';
  static override description =
    'Lists the tests of a store, with their results, messages and logs, as hermes serve does. Others on the network see them only with --host. Ctrl-C ends it.';
  static override examples = [
    '<%= config.bin %> maelstrom serve',
    '<%= config.bin %> maelstrom serve --port 8081',
  ];
  static override flags = {
    host: Flags.string({ char: 'b', summary: 'address to listen at', default: '127.0.0.1' }),
    port: Flags.integer({ char: 'p', summary: 'port to listen at', default: 8080 }),
    store: Flags.string({ summary: 'folder of the recorded tests', default: 'store' }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(MaelstromServeCommand);
    const { listen } = await import('../../src/web/server/listen.ts');
    const { pageText } = await import('../../src/kv/scene/page-text.ts');
    const onError = (error: Error): void => this.note(error.stack ?? error.message);
    const served = { store: flags.store, checkerPage: pageText, onError };
    const { url, server } = await listen(served, flags.port, flags.host);
    const stop = (): void => {
      server.close();
      server.closeAllConnections();
    };
    process.once('SIGINT', stop).once('SIGTERM', stop);
    this.note(`${url}   Ctrl-C ends it`);
    await once(server, 'close');
    return { host: flags.host, port: flags.port };
  }
}
