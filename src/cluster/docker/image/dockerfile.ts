/**
 * The Dockerfile of the hermes image, of which hermes itself builds only the first stage. A test checks that it matches
 * `docker/Dockerfile`. It is duplicated here because the published package omits that directory.
 */

/** The image from which the base is built when a registry is reachable. */
export const NODE_IMAGE = 'node:26-bookworm-slim';

/** The name of the first build stage. */
export const BASE_STAGE = 'base';

export const DOCKERFILE = `# The hermes image. The first "hermes cluster up --runtime docker" builds it automatically.
# To build it manually from a clone: npm ci && npm run build && docker build -t hermes -f docker/Dockerfile .

# Node and the tools that inject network faults into a container.
FROM ${NODE_IMAGE} AS ${BASE_STAGE}
RUN apt-get update \\
 && apt-get install --yes --no-install-recommends iproute2 iptables \\
 && rm -rf /var/lib/apt/lists/* \\
 && mkdir /data

# hermes itself.
FROM ${BASE_STAGE} AS program
COPY package.json /opt/hermes/
COPY dist/src /opt/hermes/src
ENV NODE_ENV=production
ENTRYPOINT ["/usr/local/bin/node", "/opt/hermes/src/cluster/docker/inside/by-hand.js"]
`;
