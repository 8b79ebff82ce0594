x-redis: &redis
  image: redis:7
  volumes: ['./start-redis.sh:/start-redis.sh:ro']
  command: sh /start-redis.sh

x-sentinel: &sentinel
  <<: *redis
  environment: { ROLE: sentinel }
  depends_on: [redis1, redis2]

x-app: &app
  image: node:26-slim
  volumes: ['..:/app:ro']
  working_dir: /app/jobs
  environment: [DEDUPLICATED, REPLICATED]
  restart: always
  depends_on: [sentinel1, sentinel2, sentinel3]

services:
  api: { <<: *app, command: node api.js }
  worker1: { <<: *app, command: node worker.js }
  worker2: { <<: *app, command: node worker.js }
  mailer: { <<: *app, command: node mailer.js }
  redis1: { <<: *redis, environment: { ROLE: primary } }
  redis2: { <<: *redis, environment: { ROLE: replica } }
  sentinel1: *sentinel
  sentinel2: *sentinel
  sentinel3: *sentinel
