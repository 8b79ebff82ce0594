/** Scales the number of random cases of a test by `HERMES_CASES`. A test that must meet rare cases states a `minimum`. */
export function cases(count: number, minimum = 1): number {
  return Math.max(minimum, Math.ceil(count * Number(process.env['HERMES_CASES'] ?? 1)));
}

/** The seed of the randomized tests. It is fixed, so that a commit passes or fails repeatably; `npm run soak` varies it. */
export const TEST_SEED = Number(process.env['HERMES_SEED'] ?? 1_000_000);

/** Whether tests cover all their variants. `npm test` and CI cover only the first or a share of them. */
export const IS_THOROUGH = process.env['HERMES_THOROUGH'] === '1';

/** Returns all variants of a long test in a thorough run, and otherwise only the first `count`. */
export function selectVariants<T>(variants: readonly T[], count = 1): readonly T[] {
  return IS_THOROUGH ? variants : variants.slice(0, count);
}
