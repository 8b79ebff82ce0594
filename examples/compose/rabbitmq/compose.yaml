# Three RabbitMQ nodes.
x-node: &node
  build: { context: .., dockerfile: conda.Dockerfile, args: { CONDA_PACKAGE: rabbitmq-server } }
  volumes: ['./rabbitmq.conf:/rabbitmq.conf:ro']
  environment:
    RABBITMQ_CONFIG_FILE: /rabbitmq.conf
    RABBITMQ_DEFAULT_USER: app
    RABBITMQ_DEFAULT_PASS: ${HERMES_PASSWORD:?choose a password}
    RABBITMQ_ERLANG_COOKIE: ${HERMES_PASSWORD}
    RABBITMQ_MNESIA_BASE: /data
    RABBITMQ_LOGS: '-'
    # More schedulers and their busy waiting would starve the other nodes on a small machine.
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: +S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none
  command: rabbitmq-server

services:
  rabbit1: { <<: *node, hostname: rabbit1 }
  rabbit2: { <<: *node, hostname: rabbit2 }
  rabbit3: { <<: *node, hostname: rabbit3 }
