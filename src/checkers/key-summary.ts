/**
 * Derives the linearizability verdict from a summary of the checked keys. A large history is checked in parts that are
 * then discarded, so its verdict comes from the combined summaries.
 */
import { count, plural } from '../base/format.ts';
import type { AlgorithmUsed, KeyResult } from './linearizability/check-key.ts';
import type { Power } from './linearizability/self-check.ts';
import { MAX_IGNORED_READS } from './interpretation.ts';
import { toRemainder, type Undecided } from './undecided.ts';
import type { Anomaly, Verdict } from './verdict.ts';

export interface KeySummary extends Power {
  operations: number;
  readonly keys: number;
  /** The number of keys that each algorithm checked. */
  readonly by: Map<AlgorithmUsed, number>;
  /** The largest width that any search reached. */
  widest: number;
  readonly anomalies: Anomaly[];
  readonly undecided: Undecided[];
  /** Whether a cas replaced nil, which shows that its key started empty. */
  beganEmpty: boolean;
}

export function emptySummary(operations: number, keys: number): KeySummary {
  const power = { planted: 0, found: 0 };
  const none = { widest: 0, anomalies: [], undecided: [], beganEmpty: false };
  return { operations, keys, by: new Map(), ...none, ...power };
}

/** Records which algorithm checked a key. */
export function countKey(
  sum: KeySummary,
  { by, widest = 0 }: Pick<KeyResult, 'by' | 'widest'>,
): void {
  sum.by.set(by, (sum.by.get(by) ?? 0) + 1);
  sum.widest = Math.max(sum.widest, widest);
}

export function mergeSummaries(x: KeySummary, y: KeySummary): KeySummary {
  const by = new Map(x.by);
  for (const [algorithm, keys] of y.by) by.set(algorithm, (by.get(algorithm) ?? 0) + keys);
  return {
    operations: x.operations + y.operations,
    keys: x.keys + y.keys,
    by,
    widest: Math.max(x.widest, y.widest),
    anomalies: [...x.anomalies, ...y.anomalies],
    undecided: [...x.undecided, ...y.undecided],
    beganEmpty: x.beganEmpty || y.beganEmpty,
    planted: x.planted + y.planted,
    found: x.found + y.found,
  };
}

/** The facts about a check that are not part of the summary. */
export interface VerdictContext {
  /** The number of completed reads, and how many of them were ignored. */
  readonly reads: number;
  readonly silent: number;
  /** The number of keys whose replicas were compared at the end. */
  readonly sampled: number;
  /** Whether the self-check was disabled, in which case a pass without injected violations is not weak. */
  readonly selfCheckSkipped: boolean;
  /** A reason for an unknown verdict even though every key was decided. */
  readonly unknownReason?: Undecided | undefined;
}

export function buildVerdict(sum: KeySummary, context: VerdictContext): Verdict {
  const { operations, keys, anomalies, undecided, planted, found } = sum;
  const began = sum.beganEmpty && { beganEmpty: true as const };
  const common = { checker: describeAlgorithms(sum, context.sampled), operations, keys, ...began };
  if (anomalies.length > 0)
    return { valid: false, ...common, anomalies, ...toRemainder(undecided[0]) };
  const first = undecided[0] ?? context.unknownReason;
  if (first !== undefined) {
    const { key, reason, why, detail } = first;
    const location = { ...(key !== undefined && { key }), ...detail };
    const decided = keys - new Set(undecided.map((each) => each.key)).size;
    return { valid: 'unknown', ...common, reason, why, detail: { ...location, decided } };
  }
  const passed = {
    valid: true as const,
    ...common,
    ...(planted > 0 && { power: { planted, found } }),
  };
  const { silent, reads, selfCheckSkipped } = context;
  if (silent > MAX_IGNORED_READS * reads) {
    const weakReason = `${count(silent)} of ${plural(reads, 'read')} returned nil and ${silent === 1 ? 'was' : 'were'} ignored, which may hide lost writes`;
    return { ...passed, weak: true, weakReason };
  }
  return !selfCheckSkipped && planted === 0 ? { ...passed, weak: true } : passed;
}

/** Describes the algorithms that checked the keys. `sampled` is the number of keys whose replicas were compared. */
function describeAlgorithms({ by, widest }: KeySummary, sampled: number): string {
  const keys = (n: number): string => `${n} ${n === 1 ? 'key' : 'keys'}`;
  const each = [...by].map(([algorithm, n]) =>
    algorithm === 'frontier' ? `frontier ${keys(n)}, widest ${widest}` : `${algorithm} ${keys(n)}`,
  );
  if (sampled > 0) each.push(`divergent ${keys(sampled)}`);
  return each.join('; ') || 'linearizable';
}
