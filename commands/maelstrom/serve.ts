/** `hermes maelstrom serve` shows recorded tests in a browser. */
import { once } from 'node:events';
import { HermesCommand } from '../../src/cli/hermes-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class MaelstromServeCommand extends HermesCommand {
  static override summary = 'show recorded tests in a browser';
  static override description =
    'Lists the recorded tests with their results, messages and logs, like hermes serve. Only this machine can connect unless --host is set. Press Ctrl-C to stop.';
  static override examples = [
    '<%= config.bin %> maelstrom serve',
    '<%= config.bin %> maelstrom serve --port 8081',
  ];
  static override flags = {
    host: Flags.string({ char: 'b', summary: 'address to listen on', default: '127.0.0.1' }),
    port: Flags.integer({ char: 'p', summary: 'port to listen on', default: 8080 }),
    store: Flags.string({ summary: 'directory of recorded tests', default: 'store' }),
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
    this.note(`${url}   Press Ctrl-C to stop.`);
    await once(server, 'close');
    return { host: flags.host, port: flags.port };
  }
}
