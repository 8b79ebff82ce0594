/**
 * Renders tables that compare Hermes with each store that was measured in the same rounds and at the same durability.
 */
import { PAPER_RIVALS, paperRatio } from '../../bench/paper.ts';
import { throughputRatio, sameDurability, wereInterleaved } from '../../bench/ratio.ts';
import type { Row } from '../../bench/row.ts';
import { type Html, html } from '../html/html.ts';
import { table } from '../html/tables.ts';
import { storeLabeler } from './bench-charts.ts';
import { LOAD_COLUMNS, loadCells, spreadText } from './cells.ts';

export function ratioTables(rows: readonly Row[]): Html | undefined {
  const throughput = ratioTable(rows, (hermes, other) => {
    const ratio = throughputRatio(hermes, other);
    return ratio && `${ratio.median.toFixed(2)} ${spreadText(ratio)}`;
  });
  if (throughput === undefined) return undefined;
  const cpu = ratioTable(rows, (hermes, other) => {
    const hermesUs = hermes.cpuUs?.busiest;
    const otherUs = other.cpuUs?.busiest;
    return hermesUs === undefined || otherUs === undefined
      ? undefined
      : (otherUs / hermesUs).toFixed(2);
  });
  return html`<section>
    <h2>Throughput of Hermes relative to other stores</h2>
    ${throughput}
    <p class="soft">
      Each value is the median of the per-round ratios, with the paper's ratio in parentheses.
      Stores that sync to disk are not compared with stores that do not.
    </p>
    <h3>CPU efficiency of Hermes relative to other stores</h3>
    ${cpu}
    <p class="soft">
      Each value is the CPU time per operation of the other store's busiest replica, divided by that
      of Hermes. It predicts the throughput ratio when CPU is the only bottleneck, and is barely
      affected by other load on the machine.
    </p>
  </section>`;
}

function ratioTable(
  rows: readonly Row[],
  formatCell: (hermes: Row, other: Row) => string | undefined,
): Html | undefined {
  const label = storeLabeler(rows);
  const base = rows.filter(({ store, rate }) => store === 'hermes' && rate === null);
  const others = rows.filter(
    (row) => row.store !== 'hermes' && base.some((hermes) => comparable(hermes, row)),
  );
  const names = [...new Set(others.map(label))];
  const lines = base.flatMap((hermes) => {
    const cells = names.map((name) => {
      const other = others.find((row) => label(row) === name && comparable(hermes, row));
      const text = other && formatCell(hermes, other);
      return text === undefined ? '' : `${text}${paperText(hermes, other as Row)}`;
    });
    return cells.every((cell) => cell === '') ? [] : [[...loadCells(hermes), ...cells]];
  });
  if (lines.length === 0) return undefined;
  return table(
    [...LOAD_COLUMNS, ...names.map((name) => ({ name: `vs. ${name}`, numeric: true }))],
    lines,
  );
}

function comparable(hermes: Row, other: Row): boolean {
  return wereInterleaved(hermes, other) && sameDurability(hermes, other);
}

function paperText(hermes: Row, { store }: Row): string {
  const competitor = PAPER_RIVALS.find((name) => name === store);
  const paper = competitor && paperRatio(competitor, hermes);
  return paper === undefined ? '' : ` (${paper.toFixed(1)})`;
}
