# Three Vault servers with integrated storage. They share the unseal key through a volume, which only a test should do.
x-server: &server
  build: { context: .., dockerfile: conda.Dockerfile, args: { CONDA_PACKAGE: vault } }
  volumes: ['./start.sh:/start.sh:ro', 'keys:/keys']
  environment:
    CLIENT_TOKEN: ${VAULT_TOKEN:?choose a token}
    VAULT_ADDR: http://127.0.0.1:8200
  command: bash /start.sh

services:
  vault1: { <<: *server, hostname: vault1 }
  vault2: { <<: *server, hostname: vault2 }
  vault3: { <<: *server, hostname: vault3 }

volumes:
  keys:
