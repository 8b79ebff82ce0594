/** Whether tests run in full. `npm test` and CI run only a share of their cases and variants. */
const IS_THOROUGH = process.env['HERMES_THOROUGH'] !== '0';

/** Returns the number of random cases or seeds of a test, which is `reduced` in CI. `HERMES_CASES` scales both. */
export function cases(count: number, reduced = count / 4): number {
  return Math.ceil((IS_THOROUGH ? count : reduced) * Number(process.env['HERMES_CASES'] ?? 1));
}

/** The seed of the randomized tests. It is fixed, so that a commit passes or fails repeatably; `npm run soak` varies it. */
export const TEST_SEED = Number(process.env['HERMES_SEED'] ?? 1_000_000);

/** Returns all variants of a long test, but in CI only the first `reduced` ones, or those that satisfy it. */
export function selectVariants<T>(
  variants: readonly T[],
  reduced: number | ((variant: T) => unknown) = 1,
): readonly T[] {
  if (IS_THOROUGH) return variants;
  return typeof reduced === 'number' ? variants.slice(0, reduced) : variants.filter(reduced);
}
