import { expect } from 'vitest';

// Before each file of unit tests: what they start is not counted as covered. A thread or child loads the
// sources in another form than vitest does, and the offsets of the two would be mixed up. (Cluster tests
// start whole programs, which are counted: see vitest.config.ts.)
delete process.env.NODE_V8_COVERAGE;

// Bytes are equal by what they hold: Node's own, and those of a page.
expect.addEqualityTesters([
  (a, b) =>
    a instanceof Uint8Array && b instanceof Uint8Array ? Buffer.compare(a, b) === 0 : undefined,
]);
