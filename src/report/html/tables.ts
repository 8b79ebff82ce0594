/** Renders the tables of a report: faults, operations, errors and nodes. */
import { count, duration, plural } from '../../base/format.ts';
import type { PropertyResult } from '../../checkers/verdict.ts';
import { END_CAUSES, START_CAUSES } from '../../runner/run/faults/fault-record.ts';
import type { FaultResult } from '../../runner/run/results/results.ts';
import type { FaultSpan, RunSeries, Sample } from '../charts/run-series.ts';
import { type FaultHistory, formatMs, listFaults } from '../fault-lines.ts';
import { formatMetrics, splitCamelCase } from '../property-text.ts';
import { verdictSign } from '../verdict-sign.ts';
import { type Html, type Part, html } from './html.ts';
import { quantile } from '../../base/quantile.ts';
import { type Operation, outcomeName } from './operations.ts';
import { isAssertion } from '../assertion-text.ts';

/** The maximum number of rows in a table. For any further rows, only their number is shown. */
const MAX_ROWS = 500;

interface Column {
  readonly name: string;
  /** Whether the column is numeric and thus right-aligned. */
  readonly numeric?: boolean;
}

export function table(
  columns: readonly Column[],
  rows: readonly (readonly Part[])[],
  maxRows = MAX_ROWS,
): Html {
  const omitted = rows.length - maxRows;
  const cell = (name: 'td' | 'th', i: number, text: Part): Html => {
    const isRightAligned = columns[i]?.numeric === true;
    if (name === 'th')
      return isRightAligned
        ? html`<th scope="col" class="n">${text}</th>`
        : html`<th scope="col">${text}</th>`;
    return isRightAligned ? html`<td class="n">${text}</td>` : html`<td>${text}</td>`;
  };
  return html`<div class="wide" tabindex="0">
    <table>
      <thead>
        <tr>
          ${columns.map(({ name }, i) => cell('th', i, name))}
        </tr>
      </thead>
      <tbody>
        ${rows.slice(0, maxRows).map(
          (row) =>
            html`<tr>
              ${row.map((text, i) => cell('td', i, text))}
            </tr> `,
        )}
      </tbody>
    </table>
    ${omitted > 0 && html`<p class="soft">and ${count(omitted)} more; see results.json</p>`}
  </div>`;
}

/** Renders a table with the verdict and the metrics of each checked property. */
export function propertiesTable(properties: readonly PropertyResult[] = []): Html | undefined {
  if (properties.length === 0) return undefined;
  const rows = properties.map(({ name, valid, demands, figures: metrics }) => [
    `${verdictSign(valid).sign} ${name}`,
    demands,
    formatMetrics(metrics).join(', '),
  ]);
  const [title, name] = properties.every(isAssertion)
    ? ['Assertions', 'assertion']
    : ['Properties', 'property'];
  return html`<section>
    <h2>${title}</h2>
    ${table([{ name }, { name: 'requirement' }, { name: 'counts' }], rows)}
  </section>`;
}

/** Renders the faults with their effects and recovery times. */
export function faultsTable(
  faults: readonly FaultResult[],
  spans: readonly FaultSpan[],
  history: FaultHistory,
): Html | undefined {
  if (faults.length === 0) return undefined;
  const standing = new Set(spans.filter(({ isStanding }) => isStanding).map(({ id }) => id));
  const intervals = new Map(listFaults(history).map((each) => [each.value.id, each]));
  const rows = faults.map((fault) => {
    const { id, text, startMs, bitten, counters, error } = fault;
    const { fromNs = null, toNs = null } = intervals.get(id) ?? {};
    const effects = Object.entries(counters).map(
      ([name, n]) => `${splitCamelCase(name)} ${count(n)}`,
    );
    return [
      String(id),
      `${text}${fault.hitsLeader ? ', the leader' : ''}${error === undefined ? '' : `: ${error}`}`,
      fromNs === null ? '' : formatMs(fromNs),
      toNs === null ? '' : formatMs(toNs),
      describeCauses(fault),
      startMs === null ? 'never started' : bitten ? 'yes' : 'no',
      [effects.join(', '), ...(fault.details ?? [])].join('; '),
      ...(standing.has(id) ? ['standing', ''] : formatAvailability(fault)),
    ];
  });
  return html`<section>
    <h2>Faults</h2>
    ${table([{ name: '', numeric: true }, { name: 'fault' }, { name: 'from, ms', numeric: true }, { name: 'to, ms', numeric: true }, { name: 'started and ended by' }, { name: 'took effect' }, { name: 'effects' }, { name: 'outage', numeric: true }, { name: 'recovery', numeric: true }], rows)}
    <p class="soft">
      A fault ends when its healing begins. The outage is the longest time in which clients of
      running nodes got no response, during or because of the fault. Overlapping faults share their
      outages. Recovery is the time until all nodes served requests again.
      ${standing.size > 0 && 'A standing fault lasts through several others, to which the outages are attributed.'}
    </p>
  </section>`;
}

function describeCauses({ startedBy, endedBy }: FaultResult): string {
  const causes = [startedBy && START_CAUSES[startedBy], endedBy && END_CAUSES[endedBy]];
  return causes.filter(Boolean).join(' → ');
}

/** A final partition has no outage, because its phase measures none. */
function formatAvailability({ gapMs, recoveryMs }: FaultResult): [string, string] {
  if (gapMs === null) return ['', ''];
  if (recoveryMs === null) return [duration(gapMs), 'not observed'];
  return [duration(gapMs), recoveryMs === 0 ? 'immediate' : duration(recoveryMs)];
}

/** Renders the operation counts by type and outcome, with latencies if the history has timestamps. */
export function operationsTable(operations: readonly Operation[], timed: boolean): Html {
  const emptyStats = () => ({
    counts: { ok: 0, mismatch: 0, fail: 0, info: 0 },
    ms: [] as number[],
  });
  const kinds = new Map<string, ReturnType<typeof emptyStats>>();
  for (const operation of operations) {
    const { invoke, end } = operation;
    const kind = kinds.getOrInsertComputed(invoke.f, emptyStats);
    const outcome = outcomeName(operation);
    kind.counts[outcome]++;
    if (end !== undefined && (outcome === 'ok' || outcome === 'mismatch'))
      kind.ms.push((end.time - invoke.time) / 1e6);
  }
  const rows = [...kinds].map(([f, { counts, ms }]) => {
    const sorted = Float64Array.from(ms).sort();
    const formatQuantile = (q: number): string => {
      const latency = quantile(sorted, q);
      return latency === null ? '' : duration(latency);
    };
    const numbers = Object.values(counts).map(count);
    return [
      f,
      ...numbers,
      ...(timed ? [formatQuantile(0.5), formatQuantile(0.99), formatQuantile(1)] : []),
    ];
  });
  const latencies = timed ? ['median', 'p99', 'max'] : [];
  const numericColumns = ['ok', 'mismatch', 'fail', 'info', ...latencies];
  return html`<section>
    <h2>Operations</h2>
    ${table([{ name: 'kind' }, ...numericColumns.map((name) => ({ name, numeric: true }))], rows)}
    <p class="soft">
      An ok operation took effect, and a failed one did not. A mismatch is a compare-and-set that
      found a different value; it is checked as a read of that value. An info operation is
      indeterminate: it may have taken effect at any later time, or never.
      ${timed && 'Latencies cover ok and mismatch.'}
    </p>
  </section>`;
}

/** Renders the error messages with their counts, most frequent first. */
export function errorsTable(operations: readonly Operation[]): Html | undefined {
  const errors = new Map<string, { n: number; example: number }>();
  for (const { invoke, end } of operations) {
    if (end?.error === undefined || end.observed !== undefined) continue;
    const entry = errors.get(end.error) ?? { n: 0, example: invoke.index };
    errors.set(end.error, { ...entry, n: entry.n + 1 });
  }
  if (errors.size === 0) return undefined;
  const rows = [...errors]
    .toSorted(([, a], [, b]) => b.n - a.n)
    .map(([text, { n, example }]) => [count(n), text, `event ${example}`]);
  return html`<section>
    <h2>Client errors</h2>
    ${table([{ name: 'count', numeric: true }, { name: 'error' }, { name: 'example' }], rows)}
  </section>`;
}

/** Renders each node's response count, downtime, last view and number of exits. */
export function nodesTable(series: RunSeries, samples: readonly Sample[]): Html | undefined {
  if (series.nodes.length === 0) return undefined;
  const rows = series.nodes.map((node) => {
    const nodeSamples = samples.filter((sample) => sample['node'] === node);
    const samplesOfType = (type: string): Sample[] =>
      nodeSamples.filter((sample) => sample['type'] === type);
    const rates = series.byNode.get(node) ?? [];
    const responses = rates.reduce((sum, rate) => sum + (rate * series.stepNs) / 1e9, 0);
    const outages = series.outages.filter((outage) => outage.node === node);
    const downtimeNs = outages.reduce((sum, { fromNs, toNs }) => sum + toNs - fromNs, 0);
    const view = samplesOfType('view').at(-1)?.['epoch'];
    return [
      node,
      count(Math.round(responses)),
      samplesOfType('state').length === 0
        ? ''
        : `${duration(downtimeNs / 1e6)} in ${plural(outages.length, 'outage')}`,
      typeof view === 'number' ? String(view) : '',
      count(samplesOfType('exit').length),
    ];
  });
  return html`<section>
    <h2>Nodes</h2>
    ${table([{ name: 'node' }, { name: 'responses', numeric: true }, { name: 'unavailable', numeric: true }, { name: 'last view', numeric: true }, { name: 'process exits', numeric: true }], rows)}
  </section>`;
}
