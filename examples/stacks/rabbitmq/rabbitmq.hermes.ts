import { defineTest } from 'hermes';

const env = {
  AMQP_URL: 'amqp://127.0.0.1:$RABBITMQ_PORT',
  REDIS_URL: 'redis://127.0.0.1:$REDIS_PORT',
};

export default defineTest({
  processes: {
    epmd: { command: 'epmd -address 127.0.0.1 -port $PORT' },
    rabbitmq: { command: 'sh rabbitmq.sh' },
    redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --dir $DATA_DIR' },
    web: { command: 'node server.js', env },
    worker: { command: 'python3 worker.py', instances: 2, listens: false, env },
  },
  address: 'http://web',
  spare: ['epmd'],
  // Both exit with an uncaught error when they lose the broker, and rely on being restarted.
  mayExit: ['web', 'worker*'],
  actions: { order: ({ http, key, id }) => http.post(`/seats/${key}/${id}`) },
  observe: ({ http, key }) => http.get<Record<number, string>>(`/seats/${key}`),
  always: {
    'a seat has at most one ticket': ({ state }) =>
      Object.values(state).filter((outcome) => outcome === 'ticket').length <= 1,
  },
  eventually: { 'every order is processed': ({ ok, state }) => ok.every(({ id }) => id in state) },
});
