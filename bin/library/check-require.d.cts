export * from '../../dist/src/api-check.js';
