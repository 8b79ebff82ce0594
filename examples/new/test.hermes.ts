/**
 * NAME: a test, which describes a service, the actions of its clients, and what must be true. It starts a small demo
 * service so that it runs as is. docs/reference/tests.md describes every member.
 *
 *     hermes fuzz ./NAME.hermes.ts
 *     hermes hunt ./NAME.hermes.ts --for 10m
 */
import { defineTest, type Target } from '../../src/api.ts';

/** The number of tickets for each event. */
const CAPACITY = 3;

export default defineTest({
  // To test a service that is already running, replace `target` with its address. It then gets no faults.
  //   address: 'http://localhost:3000',
  // To test a copy of a Compose project with faults, give its file, and a service with its port in the container.
  //   compose: 'compose.yaml',
  //   address: 'http://api:3000',
  target: createDemoService(),

  // Concurrent clients call these about ten times for each `key`, a new name that here identifies an event. An action
  // that returns is `ok`. A 4xx response makes it `failed`, and a timeout or a 5xx response makes it `indeterminate`.
  // `http.get`, `post` and the others resolve with the body. `http.request('GET', path)` also gives the status and headers.
  actions: {
    buy: ({ http, key, id }) => http.post(`/events/${key}/tickets`, { buyer: id }),
  },

  // This function returns the `state` of a key after its actions.
  observe: ({ http, key }) => http.get<number[]>(`/events/${key}/tickets`),

  // These assertions must hold for every key. An indeterminate action may or may not have taken effect, so require
  // nothing of it. For work that finishes later, such as a queued job, use `eventually` instead.
  always: {
    'no event is oversold': ({ state }) => state.length <= CAPACITY,
    'every confirmed buyer has a ticket': ({ ok, state }) =>
      ok.every(({ id }) => state.includes(id)),
  },

  // These must hold for at least one key. Otherwise, the run has not tested the case, and the verdict is unknown.
  sometimes: {
    'an event sells out': ({ failed }) => failed.some(({ error }) => error === 'HTTP 409'),
  },
});

/** Describes how hermes starts the demo service. Delete this function once the test uses your own service. */
function createDemoService(): Target {
  const server = `
    const events = new Map();
    require('node:http').createServer(async (request, response) => {
      const body = await require('node:stream/consumers').text(request);
      if (!events.has(request.url)) events.set(request.url, []);
      const buyers = events.get(request.url);
      if (request.method === 'POST') {
        if (buyers.length >= ${CAPACITY}) return response.writeHead(409).end();
        // To see a violation, uncomment the next line. It lets other requests run between the check and the sale.
        // await new Promise((resolve) => setTimeout(resolve, 10));
        buyers.push(JSON.parse(body).buyer);
      }
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(buyers));
    }).listen(Number(process.argv[2]), process.argv[1]);`;
  return {
    name: 'demo',
    usualNodes: 1,
    unable: { kill: 'it keeps its data in memory' },
    program: ({ listen }) => ({
      command: process.execPath,
      args: ['--eval', server, listen.host, String(listen.port)],
    }),
    ready: async ({ host, port }, signal) =>
      void (await fetch(`http://${host}:${port}`, { signal })),
    // The actions of the test replace the client of a target.
    operations: [],
    connect: () => Promise.reject(new Error('the demo service has no client')),
  };
}
