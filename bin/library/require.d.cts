export * from '../../dist/src/api.js';
