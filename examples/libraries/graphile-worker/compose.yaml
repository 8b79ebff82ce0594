x-worker: &worker
  image: node:26-slim
  volumes: ['..:/app:ro']
  command: node /app/graphile-worker/worker.js
  restart: always
  depends_on: [db]

services:
  worker1: *worker
  worker2: *worker
  db:
    image: postgres:17
    environment: { POSTGRES_HOST_AUTH_METHOD: trust }
