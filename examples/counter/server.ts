/**
 * An HTTP counter service. `GET /7` returns counter 7, and `POST /7` increments it and returns the new value.
 *
 *     node server.ts [--store http://HOST:PORT] [--fixed] HOST:PORT…
 *
 * One node keeps the counters in memory, and the others forward requests to it. The service has a deliberate race: an
 * increment reads the counter, waits, and writes it back, so concurrent increments can be lost. `--fixed` serializes
 * the increments of each counter.
 */
import { createServer, type RequestListener } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

/** Returns the handler for the node that stores the counters. */
export function counter({ fixed = false } = {}): RequestListener {
  const counts = new Map<string, number>();
  const queues = new Map<string, Promise<number>>();

  async function increment(key: string): Promise<number> {
    const before = counts.get(key) ?? 0;
    await sleep(1); // Simulates a call to a database or cache.
    counts.set(key, before + 1);
    return before + 1;
  }

  function incrementSerially(key: string): Promise<number> {
    const result = (queues.get(key) ?? Promise.resolve(0)).then(() => increment(key));
    queues.set(key, result);
    return result;
  }

  return async ({ method, url = '/' }, response) => {
    const add = fixed ? incrementSerially : increment;
    response.end(String(method === 'POST' ? await add(url) : (counts.get(url) ?? 0)));
  };
}

/** Returns a handler that forwards every request to `origin`. */
export function proxy(origin: string): RequestListener {
  return async ({ method, url }, response) => {
    try {
      const upstream = await fetch(`${origin}${url}`, { method: method ?? 'GET' });
      response.writeHead(upstream.status).end(await upstream.text());
    } catch (error) {
      response.writeHead(502).end(String((error as Error).cause ?? error));
    }
  };
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const { values, positionals } = parseArgs({
    options: { store: { type: 'string' }, fixed: { type: 'boolean' } },
    allowPositionals: true,
  });
  const handler = values.store === undefined ? counter(values) : proxy(values.store);
  for (const address of positionals) {
    const { hostname, port } = new URL(`http://${address}`);
    createServer(handler).listen(Number(port), hostname);
  }
  process.stdin.on('end', () => process.exit(0)).resume(); // Exit with the parent process.
}
