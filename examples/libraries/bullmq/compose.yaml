x-worker: &worker
  image: node:26-slim
  volumes: ['..:/app:ro']
  command: node /app/bullmq/worker.js
  restart: always
  depends_on: [redis]

services:
  worker1: *worker
  worker2: *worker
  redis:
    image: redis:7
    command: redis-server --protected-mode no --dir /data --appendonly yes --appendfsync always
