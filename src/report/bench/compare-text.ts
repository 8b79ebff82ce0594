/** Formats the comparison of two benchmarks for a terminal. */
import { plural } from '../../base/format.ts';
import { formatMix } from '../../bench/mix.ts';
import type { Change, Comparison } from '../../bench/compare.ts';

const METRIC_NAMES = { perSecond: 'ops/s', p50Ms: 'median', p99Ms: 'p99' } as const;

export function compareText({ changes, unmatched, otherMachine }: Comparison): string {
  const withVerdict = (verdict: Change['judgement']): Change[] =>
    changes.filter((change) => change.judgement === verdict);
  const worse = withVerdict('worse');
  const better = withVerdict('better');
  const unknown = withVerdict('unknown');
  return [
    ...worse.map((change) => `✘ worse    ${changeText(change)}`),
    ...better.map((change) => `✔ better   ${changeText(change)}`),
    `${plural(withVerdict('same').length, 'metric')} within the noise, ${worse.length} worse, ${better.length} better`,
    ...(unknown.length > 0
      ? [
          `? ${plural(unknown.length, 'metric')} cannot be compared: one round gives no estimate of the noise`,
        ]
      : []),
    ...(unmatched > 0 ? [`${plural(unmatched, 'row')} found in only one of the two files`] : []),
    ...(otherMachine
      ? ['The results come from different machines, which may explain the differences.']
      : []),
  ].join('\n');
}

function changeText({ before, after, figure, ratio }: Change): string {
  const { store, durability, nodes, mix, depth } = before;
  const percent = `${ratio > 1 ? '+' : '−'}${Math.abs(Math.round(100 * (ratio - 1)))} %`;
  const from = before[figure].median.toLocaleString('en-US');
  const to = after[figure].median.toLocaleString('en-US');
  const load = `${nodes} replicas, ${formatMix(mix)}, ${depth} in flight`;
  return `${store} (${durability}), ${load}: ${METRIC_NAMES[figure]} ${percent} (${from} → ${to})`;
}
