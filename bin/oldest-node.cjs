// The check of the Node version. This file is CommonJS so that every entry point can load it.
const OLDEST = 26;
const { node } = process.versions;

exports.OLDEST = OLDEST;
exports.versionError =
  Number.parseInt(node, 10) < OLDEST
    ? `hermes needs Node ${OLDEST} or later, but this is Node ${node}; install a newer one from https://nodejs.org.`
    : undefined;
