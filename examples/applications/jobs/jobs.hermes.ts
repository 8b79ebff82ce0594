/** Clients submit jobs, and the mailer's record shows how often each one ran. */
import { defineTest } from 'hermes';

export default defineTest({
  compose: 'compose.yaml',
  address: 'http://api:8080',
  // The mailer has the application's image, so it would otherwise be killed and lose its record.
  spare: ['mailer'],
  actions: {
    send: ({ http, key, id }) => http.post('/jobs', { to: key, id }),
  },
  observe: ({ http, key }) => http.get<number[]>(`http://mailer:8080/mails/${key}`),
  always: {
    'no job runs twice': ({ state }) => new Set(state).size === state.length,
  },
  eventually: {
    'every accepted job runs': ({ ok, state }) => ok.every(({ id }) => state.includes(id)),
  },
});
