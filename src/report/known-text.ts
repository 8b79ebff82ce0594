/** Formats what `--known` has accepted. */
import { plural } from '../base/format.ts';
import { printable } from '../base/printable.ts';
import type { Results } from '../runner/run/results/results.ts';
import { labelled, labelRows } from './text.ts';

/** Counts the runs with each accepted signature, and says why they would have been weak passes without their failures. */
export function formatKnown(results: readonly Pick<Results, 'known' | 'remainder'>[]): string[] {
  const signatures = results.flatMap(({ known = [] }) => known);
  const rows = [...Map.groupBy(signatures, (signature) => signature)].map(
    ([signature, { length }]) => `${signature} (${plural(length, 'run')}, accepted by --known)`,
  );
  const weaknesses = results.flatMap(({ known, remainder }) =>
    known && remainder && 'weakReason' in remainder ? remainder.weakReason : [],
  );
  return [...labelRows('known', rows), ...labelRows('weak', [...new Set(weaknesses)])]
    .flatMap(labelled)
    .map((line) => printable(line));
}
