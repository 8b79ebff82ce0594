# Three Consul servers. With a raft_multiplier of 1, an election starts after one or two seconds.
x-server: &server
  build: { context: .., dockerfile: conda.Dockerfile, args: { CONDA_PACKAGE: consul } }
  command: >-
    consul agent -server -bootstrap-expect 3 -data-dir /data -client 0.0.0.0
    -retry-join consul1 -retry-join consul2 -retry-join consul3 -retry-interval 1s
    -hcl 'disable_update_check = true' -hcl 'performance { raft_multiplier = 1 }'

services:
  consul1: { <<: *server, hostname: consul1 }
  consul2: { <<: *server, hostname: consul2 }
  consul3: { <<: *server, hostname: consul3 }
