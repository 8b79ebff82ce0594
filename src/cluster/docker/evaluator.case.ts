/** A target whose server evaluates the JavaScript that it receives. It runs on the hermes image. */
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { Endpoint } from '../target/node-info.ts';
import type { Target } from '../target.ts';
import { dial } from '../target/dial.ts';
import { withSpec } from '../target/target-spec.ts';
import { INSIDE } from './inside-paths.ts';

export function serverScript(port: number): string {
  return `net.createServer((s) => readline.createInterface(s).on('error', () => {}).on('line', (line) => s.end(String(eval(line))))).listen(${port})`;
}

export async function evaluate(node: Endpoint, expression: string): Promise<string> {
  const socket = await dial(node, AbortSignal.timeout(60_000));
  socket.write(`${expression}\n`);
  return text(socket);
}

const name = 'evaluator';

export default withSpec<Target>(
  {
    name,
    operations: [],
    ports: [],
    program: ({ listen }) => ({ command: INSIDE.node, args: ['-e', serverScript(listen.port)] }),
    async ready(node) {
      if ((await evaluate(node, '1')) !== '1') throw new Error('the server is not listening');
    },
    connect: () => Promise.reject(new Error('unused')),
  },
  { kind: 'module', name, path: fileURLToPath(import.meta.url) },
);
