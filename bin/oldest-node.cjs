// The minimum Node version for hermes. This file is CommonJS so that every entry point can load it.
const OLDEST = '22.13';
const [major, minor] = process.versions.node.split('.').map(Number);
const [oldestMajor, oldestMinor] = OLDEST.split('.').map(Number);

exports.OLDEST = OLDEST;
exports.isTooOld = major < oldestMajor || (major === oldestMajor && minor < oldestMinor);
