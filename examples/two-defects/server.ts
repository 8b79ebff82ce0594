/**
 * A key-value store with two independent defects. `GET /7` returns the value of key 7, and `PUT /7` replaces it.
 *
 *     node server.ts (--log FILE | --primary http://HOST:PORT) [--fix log,cache] HOST:PORT…
 *
 * The primary stores the values and logs every write. The other nodes forward their requests to it.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';

/** Reads a key if `value` is undefined, and otherwise writes it. Returns the key's value as JSON. */
type Handler = (key: string, value: string | undefined) => Promise<string>;

const FLUSH_INTERVAL_MS = 500;
const FORWARD_TIMEOUT_MS = 400;

const { values: flags, positionals } = parseArgs({
  options: { log: { type: 'string' }, primary: { type: 'string' }, fix: { type: 'string' } },
  allowPositionals: true,
});
const fixes = flags.fix?.split(',') ?? [];

function createPrimary(log: string): Handler {
  const lines = existsSync(log) ? readFileSync(log, 'utf8').split('\n').slice(0, -1) : [];
  const values = new Map(lines.map((line) => JSON.parse(line) as [string, string]));
  const pending: string[] = [];
  const flush = (): void => appendFileSync(log, pending.splice(0).join(''), { flush: true });
  setInterval(flush, FLUSH_INTERVAL_MS);
  return async (key, value) => {
    if (value === undefined) return values.get(key) ?? 'null';
    values.set(key, value);
    pending.push(`${JSON.stringify([key, value])}\n`);
    // BUG: Without the fix, a write is acknowledged before it has been logged, so a crash loses it.
    if (fixes.includes('log')) flush();
    return value;
  };
}

function createProxy(primary: string): Handler {
  const cache = new Map<string, string>();
  return async (key, value) => {
    const signal = AbortSignal.timeout(FORWARD_TIMEOUT_MS);
    const request = value === undefined ? { signal } : { signal, method: 'PUT', body: value };
    try {
      const result = await (await fetch(`${primary}${key}`, request)).text();
      cache.set(key, result);
      return result;
    } catch (error) {
      // BUG: Without the fix, a read that times out is served from the cache, although other nodes may have written the key.
      const cached = fixes.includes('cache') ? undefined : cache.get(key);
      if (value === undefined && signal.aborted && cached !== undefined) return cached;
      throw error;
    }
  };
}

const handle =
  flags.primary === undefined ? createPrimary(flags.log ?? 'log') : createProxy(flags.primary);
for (const address of positionals) {
  const { hostname, port } = new URL(`http://${address}`);
  createServer(async (request, response) => {
    try {
      const value = request.method === 'PUT' ? await text(request) : undefined;
      response.end(await handle(request.url ?? '/', value));
    } catch (error) {
      response.writeHead(502).end(String(error));
    }
  }).listen(Number(port), hostname);
}
console.log(`${flags.primary === undefined ? 'primary' : 'proxy'} started`);
process.stdin.on('end', () => process.exit(0)).resume(); // The server exits with its parent.
