/** Draws the conclusions from a tally: the verdict of the hunt, and what the runs of each group have in common. */
import { plural } from '../../base/format.ts';
import { MISSED_SERVER } from './classify-run.ts';
import { describeUntested } from './declarations.ts';
import type { FailureGroup, GroupStatus, HuntResult } from './hunt-result.ts';
import { countUseful, listKinds, type Tally } from './hunt-tally.ts';
import { listWeaknesses, type Requirement } from '../../runner/requirements/requirement.ts';
import {
  findMissingFaults,
  type RequiredFault,
} from '../../runner/requirements/required-faults.ts';
import { explainWeakExits } from '../../runner/run/verdict/excused-exits.ts';
import { NOT_ATOMIC } from '../../checkers/serial/serial-events.ts';

export type Conclusion = Tally & Pick<HuntResult, 'valid' | 'why' | 'weak' | 'weakReason'>;

export const UNFINISHED = 'The hunt has not finished: it was killed, or it is still running.';

const STATUS_ORDER: readonly GroupStatus[] = ['new', 'unpromised', 'suspect', 'known'];

/** Fewer runs or effective faults than this cover too little to say anything. */
const MIN_RUNS = 10;
const MIN_FAULTS = 10;
const MORE_TIME = 'allow more time with --for';

/**
 * A shared feature is reported if random runs would all have it with less than this probability. It is low because
 * a group is tested for dozens of features.
 */
const SIGNIFICANCE = 0.01;

/** `gap` says why the tally is incomplete, which prevents a pass. */
export function conclude(tally: Tally, gap?: string): Conclusion {
  const rank = ({ status }: FailureGroup): number => STATUS_ORDER.indexOf(status);
  const groups = tally.groups
    .map((group) => ({ ...group, common: findCommon(group, tally) }))
    .sort((a, b) => rank(a) - rank(b) || a.firstMs - b.firstMs);
  if (groups.some(({ status }) => status === 'new')) return { valid: false, ...tally, groups };
  const why = explainUnknown(tally) ?? gap;
  if (why !== undefined) return { valid: 'unknown', why, ...tally, groups };
  const weakReason = explainWeakness(tally);
  return { valid: true, ...(weakReason !== '' && { weak: true, weakReason }), ...tally, groups };
}

function explainWeakness({ runs, coverage }: Tally): string {
  const counted = countUseful(runs);
  const { minRuns = MIN_RUNS } = coverage;
  const unmet = listUnmetFaults(coverage.unsupportedFaults ?? [], coverage);
  const untested = describeUntested(coverage).join('; ');
  const exits = explainWeakExits(coverage.excusedExits);
  const reasons = [
    exits && `in some runs, ${exits}`,
    ...listWeaknesses(unmet),
    counted < minRuns && !untested && `only ${plural(counted, 'run')} finished (${MORE_TIME})`,
    untested && `the hunt ended before it had tested ${untested} (${MORE_TIME})`,
  ];
  return reasons.filter(Boolean).join(', and ');
}

function findCommon({ shared, count }: FailureGroup, { runs, coverage }: Tally): string[] {
  const total = countUseful(runs);
  return listKinds(shared)
    .flatMap((kind) =>
      (shared[kind] ?? []).map((name) => ({
        text: `${kind} ${name}`,
        share: (coverage.features[kind]?.[name] ?? total) / total,
      })),
    )
    .filter(({ share }) => count > 1 && share ** count < SIGNIFICANCE)
    .sort((a, b) => a.share - b.share)
    .map(({ text }) => text);
}

function explainUnknown({ runs, groups, coverage }: Tally): string | undefined {
  const counted = countUseful(runs);
  const { minRuns = MIN_RUNS } = coverage;
  if (
    groups.some(({ status, signature }) => status === 'suspect' && signature.startsWith(NOT_ATOMIC))
  )
    return 'Some results match no serial order. Add "atomic: true" to the test if they are bugs, or accept them with "atomic: { except }".';
  // The faults of the other runs have then probably missed it too, although no client could show that.
  if (MISSED_SERVER in coverage.wasted)
    return 'Clients completed updates while all nodes were down or paused, so the faults do not reach the server. Start the server itself as the command of a node.';
  if (runs.wasted > counted) {
    const cause = Object.entries(coverage.wasted).sort(([, a], [, b]) => b - a)[0]?.[0] ?? '';
    if (counted + runs.wasted === 1) return `The only run tested nothing: ${asSentence(cause)}`;
    return `${runs.wasted} of ${plural(runs.wasted + counted, 'run')} tested nothing. The most frequent cause was: ${asSentence(cause)}`;
  }
  if (coverage.gaveUp !== undefined)
    return `The hunt ended early, because it could no longer complete any run. The last cause was: ${asSentence(coverage.gaveUp)}`;
  if (coverage.faults.injected > 0 && coverage.faults.effective === 0)
    return 'No fault took effect. hermes doctor lists the faults that this machine supports.';
  if (groups.some(({ status }) => status === 'unpromised'))
    return 'Some runs violated a guarantee that the system does not give. Require it with --expect, or accept the signatures with --known.';
  if (groups.some(({ status }) => status === 'suspect'))
    return 'In some runs, the system stopped responding, did not recover after the faults were healed, or had a crash that a fault may explain. Read the logs, or accept the signatures with --known.';
  if (coverage.needsFaults === true && counted >= minRuns && coverage.faults.effective < MIN_FAULTS)
    return `${plural(coverage.faults.effective, 'fault')} took effect, but a hunt needs ${MIN_FAULTS} to pass. Allow more time with --for.`;
  // A plain round is a single run, but has the faults of many, and may take most of a short hunt.
  const hasManyFaults =
    coverage.needsFaults === true &&
    minRuns === MIN_RUNS &&
    coverage.faults.effective >= MIN_FAULTS;
  return counted < minRuns && !hasManyFaults
    ? `${plural(counted, 'run')} finished, but a hunt needs ${minRuns} to pass. Allow more time with --for.`
    : explainMissingFaults(coverage);
}

function explainMissingFaults(coverage: Tally['coverage']): string | undefined {
  const required = coverage.namedFaults?.map((kind): RequiredFault => ({ kind, origin: 'named' }));
  const [missing] = listUnmetFaults(required ?? [], coverage);
  return (
    missing &&
    `${missing.problem}. Allow more time with --for or longer runs with --time-limit, or request other faults.`
  );
}

function listUnmetFaults(
  required: readonly RequiredFault[],
  { features }: Tally['coverage'],
): Requirement[] {
  // A feature has the form `kind:shape`, and the shape of a custom fault is its name.
  const effects = Object.keys(features.fault ?? {}).map((feature) => ({
    kind: feature.replace(/^custom:|:.*/s, ''),
    bitten: true,
  }));
  return findMissingFaults(required, effects);
}

function asSentence(text: string): string {
  return text.replace(/[.:]?$/, '.');
}
