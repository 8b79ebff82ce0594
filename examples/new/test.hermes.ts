/**
 * NAME: a test, which describes a service, the actions of its clients, and how to read its state. It starts a small demo
 * service so that it runs as is. docs/reference/tests.md describes every member.
 *
 *     hermes fuzz ./NAME.hermes.ts
 *     hermes hunt ./NAME.hermes.ts --for 10m
 */
import { defineTest } from '../../src/api.ts';

export default defineTest({
  // hermes starts these in this directory, each with a free PORT and an empty DATA_DIR, and pauses and kills them.
  // Replace the demo with your own, such as:
  //   api: { command: 'npm start', instances: 2, env: { DATABASE_URL: 'postgres://localhost/test' } },
  //   worker: { command: 'node worker.js', listens: false },
  // Instead of `processes`, `address: 'http://localhost:3000'` tests a running service without faults, and
  // `compose: 'compose.yaml'` with `address: 'http://api:3000'` tests a copy of a Compose project.
  processes: {
    api: { command: 'node --eval "$DEMO"', env: { DEMO: writeDemoService() } },
  },

  // Concurrent clients call these with a `key`, a new name that here identifies an event with one ticket. An action
  // that returns is `ok`. A 4xx response makes it `failed`, and a timeout or a 5xx response makes it `indeterminate`.
  // `http.get`, `post` and the others resolve with the body. `http.request('GET', path)` also gives the status and headers.
  actions: {
    buy: ({ http, key, id }) => http.post(`/events/${key}/tickets`, { buyer: id }),
  },

  // This function returns the `state` of a key after its actions. hermes reports the concurrent calls whose state or
  // outcomes match no serial order, so the test needs no assertions. It masks ids and timestamps by itself.
  observe: ({ http, key }) => http.get<number[]>(`/events/${key}/tickets`),

  // Such a difference makes the verdict unknown. With this member, it is invalid.
  // atomic: true,

  // Later, add the rules that you know, and keep the comparison with `atomic`. An assertion must hold for every key,
  // also after crashes under load. For work that finishes later, such as a queued job, use `eventually` instead.
  // always: { 'no event is oversold': ({ state }) => state.length <= 1 },
});

/** Returns the source of the demo service. Delete this function once the test uses your own service. */
function writeDemoService(): string {
  return `
    const { appendFileSync, existsSync, readFileSync } = require('node:fs');
    require('node:http').createServer(async (request, response) => {
      const body = await require('node:stream/consumers').text(request).catch(() => '');
      const file = process.env.DATA_DIR + '/' + encodeURIComponent(request.url);
      const buyers = existsSync(file) ? readFileSync(file, 'utf8').split(' ').slice(1).map(Number) : [];
      if (request.method === 'POST') {
        if (body === '' || buyers.length > 0) return response.writeHead(409).end();
        // To see a difference, uncomment the next line. It lets other requests run between the check and the sale.
        // await new Promise((resolve) => setTimeout(resolve, 10));
        appendFileSync(file, ' ' + JSON.parse(body).buyer);
      }
      response.end(JSON.stringify(buyers));
    }).listen(process.env.PORT, 'localhost');`;
}
