// The entry point for `require('hermes')`.
require('./refuse-old-node.cjs');

module.exports = require('../../dist/src/api.js');
