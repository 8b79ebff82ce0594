/** The code that is mutated, and the tests that must catch its mutants. Each part is a separate run of Stryker. */
export interface Part {
  readonly sources: readonly string[];
  /** Files of which only the functions and methods whose names begin with `verify` are mutated. */
  readonly verifiersIn?: readonly string[];
  readonly tests: readonly string[];
}

export const PARTS: Readonly<Record<string, Part>> = {
  linearizability: {
    sources: ['src/checkers/linearizability/{verify,confirm}*.ts'],
    tests: ['src/checkers/linearizability/{verify,confirm}*.test.ts'],
  },
  elle: {
    sources: ['src/checkers/elle/verify-*.ts'],
    tests: ['src/checkers/elle/verify-*.test.ts'],
  },
  properties: {
    sources: ['src/checkers/properties/*-verify.ts'],
    verifiersIn: [
      'src/checkers/properties/!(*-verify|check-property).ts',
      'src/checkers/assertions/evidence.ts',
    ],
    tests: ['src/checkers/{properties,assertions}/*verify.test.ts'],
  },
  // The tests of `requirement.test.ts` plan whole runs, which takes too long for each mutant.
  requirements: {
    sources: ['src/runner/requirements/*.ts'],
    tests: ['src/runner/requirements/!(requirement).test.ts'],
  },
  comparator: {
    sources: ['src/checkers/serial/!(difference-text).ts'],
    tests: ['src/checkers/serial/*.test.ts'],
  },
};
