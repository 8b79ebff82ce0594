x-api: &api
  image: node:26-slim
  command: node /app/shop/api.js
  volumes: ['..:/app:ro']
  environment: [FIXED]
  restart: always
  depends_on: [db]

services:
  api1: *api
  api2: *api
  db:
    image: postgres:17
    environment: { POSTGRES_HOST_AUTH_METHOD: trust }
