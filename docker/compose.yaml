# Three replicas in containers, started by hand: a template to copy and change. hermes itself does not use
# it: "hermes cluster up --runtime docker" starts the same containers and can break them; see README.md.
#
#   hermes cluster up --runtime docker && hermes cluster down     makes the image hermes:latest
#   openssl rand -hex 32 > docker/secret                          by it replicas know each other
#   docker compose -f docker/compose.yaml up -d
#   redis-cli -p 7101 set greeting hello && redis-cli -p 7103 get greeting
#   docker compose -f docker/compose.yaml down --volumes
#
# Replicas keep their data in memory and in each other: stop a minority of them at a time.

services:
  n1:
    image: hermes:latest
    entrypoint: ['/usr/local/bin/node', '/opt/hermes/src/harness/cluster/docker/inside/by-hand.js']
    # --peers names the others, --bootstrap makes the three of them one cluster at their first start.
    command:
      - --id=1
      - --cluster=compose
      - --listen=10.219.8.1:7101
      - --peer-listen=10.219.8.1:7000
      - --peers=2=10.219.8.2:7000,3=10.219.8.3:7000
      - --data=/data
      - --secret-file=/run/secrets/hermes
      - --bootstrap
    networks: { replicas: { ipv4_address: 10.219.8.1 } }
    # Clients of this machine alone: Redis clients give no password.
    ports: ['127.0.0.1:7101:7101']
    volumes: ['n1:/data']
    secrets: [hermes]
    # Nothing but the right to change its own network, so that you can cut a link:
    #   docker compose exec n1 iptables -A INPUT -s 10.219.8.2 -j DROP
    cap_drop: [ALL]
    cap_add: [NET_ADMIN]
    security_opt: ['no-new-privileges']
    read_only: true
    tmpfs: [/run, /tmp]
    restart: on-failure

  n2:
    image: hermes:latest
    entrypoint: ['/usr/local/bin/node', '/opt/hermes/src/harness/cluster/docker/inside/by-hand.js']
    command:
      - --id=2
      - --cluster=compose
      - --listen=10.219.8.2:7102
      - --peer-listen=10.219.8.2:7000
      - --peers=1=10.219.8.1:7000,3=10.219.8.3:7000
      - --data=/data
      - --secret-file=/run/secrets/hermes
      - --bootstrap
    networks: { replicas: { ipv4_address: 10.219.8.2 } }
    ports: ['127.0.0.1:7102:7102']
    volumes: ['n2:/data']
    secrets: [hermes]
    cap_drop: [ALL]
    cap_add: [NET_ADMIN]
    security_opt: ['no-new-privileges']
    read_only: true
    tmpfs: [/run, /tmp]
    restart: on-failure

  n3:
    image: hermes:latest
    entrypoint: ['/usr/local/bin/node', '/opt/hermes/src/harness/cluster/docker/inside/by-hand.js']
    command:
      - --id=3
      - --cluster=compose
      - --listen=10.219.8.3:7103
      - --peer-listen=10.219.8.3:7000
      - --peers=1=10.219.8.1:7000,2=10.219.8.2:7000
      - --data=/data
      - --secret-file=/run/secrets/hermes
      - --bootstrap
    networks: { replicas: { ipv4_address: 10.219.8.3 } }
    ports: ['127.0.0.1:7103:7103']
    volumes: ['n3:/data']
    secrets: [hermes]
    cap_drop: [ALL]
    cap_add: [NET_ADMIN]
    security_opt: ['no-new-privileges']
    read_only: true
    tmpfs: [/run, /tmp]
    restart: on-failure

networks:
  replicas:
    ipam: { config: [{ subnet: 10.219.8.0/24, gateway: 10.219.8.254 }] }

volumes: { n1: {}, n2: {}, n3: {} }

secrets:
  hermes: { file: ./secret }
