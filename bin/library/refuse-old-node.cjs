const { OLDEST, isTooOld } = require('../oldest-node.cjs');

if (isTooOld) {
  throw new Error(
    `The hermes library requires Node ${OLDEST} or later, but this is Node ${process.versions.node}.`,
  );
}
