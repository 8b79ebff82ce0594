/** Connects the standard streams of a program that the supervisor starts to a socket of the run. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';

/** Resolves with the path once it can be connected to. The first connection starts the program. */
export async function serveProgram(
  path: string,
  start: () => ChildProcess | undefined,
): Promise<string> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    server.close();
    const child = start();
    if (!child?.stdin || !child.stdout) return void socket.destroy();
    socket.on('error', () => child.stdin?.end()).pipe(child.stdin);
    child.stdout.pipe(socket);
    child.once('close', () => socket.destroySoon());
  });
  await once(server.listen(path).unref(), 'listening');
  return path;
}
