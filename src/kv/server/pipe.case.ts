/** A TCP proxy that can close its connections or stall their traffic. */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { freePorts } from '../../cluster/ports.ts';

export class Pipe implements AsyncDisposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #port: number;
  #target = 0;
  #held = false;

  private constructor(server: Server, port: number) {
    this.#server = server;
    this.#port = port;
    server.on('connection', (near: Socket) => {
      const outgoing = connect(this.#target, '127.0.0.1');
      for (const [from, into] of [
        [near, outgoing],
        [outgoing, near],
      ] as const) {
        this.#sockets.add(from);
        from.on('data', (piece) => {
          if (!this.#held) into.write(piece);
        });
        from.on('error', () => into.destroy());
        from.on('close', () => into.destroy());
      }
    });
  }

  static async open(): Promise<Pipe> {
    const [port] = await freePorts('127.0.0.1', 1);
    const server = createServer();
    await new Promise<void>((done) => server.listen(port, '127.0.0.1', done));
    return new Pipe(server, port as number);
  }

  to(port: number): number {
    this.#target = port;
    return this.#port;
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#sockets.clear();
  }

  /** Stops forwarding data but keeps the connections open. */
  hold(): void {
    this.#held = true;
  }

  letGo(): void {
    this.#held = false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cut();
    await new Promise((done) => this.#server.close(done));
  }
}
