const { versionError } = require('../oldest-node.cjs');

if (versionError !== undefined) throw new Error(versionError);
