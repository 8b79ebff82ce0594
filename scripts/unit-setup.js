import { configureGlobal } from 'fast-check';
import { expect } from 'vitest';
import { TEST_SEED } from '../src/base/cases.case.ts';

configureGlobal({ seed: TEST_SEED });

// Excludes the threads and processes that unit tests start from coverage. They load the sources in a different form
// than vitest does, so the offsets would not match. Programs started by cluster tests are counted; see
// vitest.config.ts.
delete process.env.NODE_V8_COVERAGE;

// Compare byte arrays by content, so that Node's Buffer equals the browser substitute.
expect.addEqualityTesters([
  (a, b) =>
    a instanceof Uint8Array && b instanceof Uint8Array ? Buffer.compare(a, b) === 0 : undefined,
]);
