// The entry point for `require('hermes/check')`.
require('./refuse-old-node.cjs');

module.exports = require('../../dist/src/api-check.js');
