/**
 * A fault that a test file defines, with its name as the shape. It runs beside the test's clients instead of in the fault
 * engine (see `test-file/custom-faults.ts`), and `--nemesis` never draws one.
 */
import type { FaultKindSpec } from '../kind.ts';

export const NO_CUSTOM_FAULTS = 'custom faults are defined in a test file, not by --nemesis';

export const custom: FaultKindSpec = {
  needs: 'testFile',
  onlyByName: true,
  weight: 0,
  costs: () => 'nothing',
  proof: {},
  begin() {
    throw new Error(NO_CUSTOM_FAULTS);
  },
  shapes: {},
};
