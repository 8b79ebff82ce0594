x-app: &app
  image: node:26-slim
  command: node /app/lock/app.js
  volumes: ['..:/app:ro']
  environment: [FENCED]
  depends_on: [redis]

services:
  app1: *app
  app2: *app
  redis:
    image: redis:7
