# The image of hermes. It is made without you: the first "hermes cluster up --runtime docker" makes it.
# By hand, in a clone, with Docker: npm ci && npm run build && docker build -t hermes -f docker/Dockerfile .

# Node, and the programs by which faults are put into a container's network.
FROM node:24-bookworm-slim AS base
RUN apt-get update \
 && apt-get install --yes --no-install-recommends iproute2 iptables \
 && rm -rf /var/lib/apt/lists/* \
 && mkdir /data

# The program.
FROM base AS program
COPY package.json /opt/hermes/
COPY dist/src /opt/hermes/src
ENV NODE_ENV=production
ENTRYPOINT ["/usr/local/bin/node", "/opt/hermes/src/harness/cluster/docker/inside/by-hand.js"]
