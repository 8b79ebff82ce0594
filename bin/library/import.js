// The entry point for `import … from 'hermes'`.
import './refuse-old-node.cjs';

export * from '../../dist/src/api.js';
