# A template for running three replicas in containers manually. hermes itself does not use this file.
# "hermes cluster up --runtime docker" starts equivalent containers and can inject faults; see README.md.
#
#   hermes cluster up --runtime docker && hermes cluster down     builds the image hermes:latest
#   openssl rand -hex 32 > docker/secret                          replicas authenticate with this secret
#   docker compose -f docker/compose.yaml up -d
#   redis-cli -p 7101 set greeting hello && redis-cli -p 7103 get greeting
#   docker compose -f docker/compose.yaml down --volumes

services:
  n1:
    image: hermes:latest
    entrypoint: ['/usr/local/bin/node', '/opt/hermes/src/cluster/docker/inside/by-hand.js']
    # --peers lists the other replicas. --bootstrap forms the cluster on the first start.
    command:
      - --id=1
      - --cluster=compose
      - --listen=10.219.8.1:7101
      - --peer-listen=10.219.8.1:7000
      - --peers=2=10.219.8.2:7000,3=10.219.8.3:7000
      - --data=/data
      - --secret-file=/run/secrets/hermes
      - --no-protected-mode
      - --bootstrap
    environment: [HERMES_PASSWORD]
    networks: { replicas: { ipv4_address: 10.219.8.1 } }
    # Published ports do not arrive on the container's loopback, so protected mode is off. Clients need a password
    # only if HERMES_PASSWORD is set, so set it before you publish a port beyond loopback.
    ports: ['127.0.0.1:7101:7101']
    volumes: ['n1:/data']
    secrets: [hermes]
    # NET_ADMIN is the only capability. It lets you cut a link:
    #   docker compose exec n1 iptables -A INPUT -s 10.219.8.2 -j DROP
    cap_drop: [ALL]
    cap_add: [NET_ADMIN]
    security_opt: ['no-new-privileges']
    read_only: true
    tmpfs: [/run, /tmp]
    restart: on-failure

  n2:
    image: hermes:latest
    entrypoint: ['/usr/local/bin/node', '/opt/hermes/src/cluster/docker/inside/by-hand.js']
    command:
      - --id=2
      - --cluster=compose
      - --listen=10.219.8.2:7102
      - --peer-listen=10.219.8.2:7000
      - --peers=1=10.219.8.1:7000,3=10.219.8.3:7000
      - --data=/data
      - --secret-file=/run/secrets/hermes
      - --no-protected-mode
      - --bootstrap
    environment: [HERMES_PASSWORD]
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
    entrypoint: ['/usr/local/bin/node', '/opt/hermes/src/cluster/docker/inside/by-hand.js']
    command:
      - --id=3
      - --cluster=compose
      - --listen=10.219.8.3:7103
      - --peer-listen=10.219.8.3:7000
      - --peers=1=10.219.8.1:7000,2=10.219.8.2:7000
      - --data=/data
      - --secret-file=/run/secrets/hermes
      - --no-protected-mode
      - --bootstrap
    environment: [HERMES_PASSWORD]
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
