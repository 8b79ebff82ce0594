# Three Nomad servers, without clients.
x-server: &server
  build: { context: .., dockerfile: conda.Dockerfile, args: { CONDA_PACKAGE: nomad } }
  volumes: ['./server.hcl:/server.hcl:ro']
  command: nomad agent -config /server.hcl

services:
  nomad1: { <<: *server, hostname: nomad1 }
  nomad2: { <<: *server, hostname: nomad2 }
  nomad3: { <<: *server, hostname: nomad3 }
