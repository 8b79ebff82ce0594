# Three MySQL servers with Group Replication in single-primary mode.
# The first server accepts writes before the others have joined, so pass --setup 'sleep 30'.
x-image: &image
  build:
    {
      context: ../../../examples/compose,
      dockerfile: conda.Dockerfile,
      args: { CONDA_PACKAGE: mysql },
    }
  environment:
    MYSQL_PWD: ${MYSQL_PWD:?choose a password}
    CONSISTENCY: ${CONSISTENCY:-BEFORE}

x-server: &server
  <<: *image
  volumes: ['./start.sh:/start.sh:ro', /data]
  command: bash /start.sh

services:
  db1: { <<: *server, hostname: db1 }
  db2: { <<: *server, hostname: db2 }
  db3: { <<: *server, hostname: db3 }
  operator:
    <<: *image
    volumes: ['./operator.sh:/operator.sh:ro']
    command: bash /operator.sh

x-hermes:
  address: mysql://app@db*/test
  spare: operator
  failover: 7
