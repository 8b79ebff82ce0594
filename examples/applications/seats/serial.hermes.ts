import { defineTest } from 'hermes';

export default defineTest({
  processes: {
    redis: { command: 'redis-server --bind 127.0.0.1 --port $PORT --dir $DATA_DIR' },
    api: {
      command: 'node server.js',
      instances: 2,
      env: { REDIS_URL: 'redis://localhost:$REDIS_PORT' },
    },
  },
  actions: { book: ({ http, key, id }) => http.post(`/seats/${key}/${id}`) },
  observe: ({ http, key }) => http.get(`/seats/${key}`),
});
