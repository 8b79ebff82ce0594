# The hermes image. The first "hermes cluster up --runtime docker" builds it automatically.
# To build it manually from a clone: npm ci && npm run build && docker build -t hermes -f docker/Dockerfile .

# Node and the tools that inject network faults into a container.
FROM node:26-bookworm-slim AS base
RUN apt-get update \
 && apt-get install --yes --no-install-recommends iproute2 iptables \
 && rm -rf /var/lib/apt/lists/* \
 && mkdir /data

# hermes itself.
FROM base AS program
COPY package.json /opt/hermes/
COPY dist/src /opt/hermes/src
ENV NODE_ENV=production
ENTRYPOINT ["/usr/local/bin/node", "/opt/hermes/src/cluster/docker/inside/by-hand.js"]
