# Three Garage nodes, each with a copy of every object.
x-node: &node
  build: { context: .., dockerfile: conda.Dockerfile, args: { CONDA_PACKAGE: garage } }
  volumes: ['./start.sh:/start.sh:ro', 'ids:/ids']
  environment:
    CONSISTENCY: ${CONSISTENCY:-consistent}
    KEY_ID: ${AWS_ACCESS_KEY_ID:?choose GK and 24 hexadecimal digits}
    KEY_SECRET: ${AWS_SECRET_ACCESS_KEY:?choose 64 hexadecimal digits}
  command: bash /start.sh

services:
  garage1: { <<: *node, hostname: garage1 }
  garage2: { <<: *node, hostname: garage2 }
  garage3: { <<: *node, hostname: garage3 }

volumes:
  ids:
