// The entry point for `import … from 'hermes/check'`.
import './refuse-old-node.cjs';

export * from '../../dist/src/api-check.js';
