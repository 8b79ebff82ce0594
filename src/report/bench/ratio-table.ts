/** Renders tables that compare Hermes with each store measured in turns with it at the same durability. */
import { PAPER_RIVALS, paperRatio } from '../../bench/paper.ts';
import { ratioOf, sameDurability, tookTurns } from '../../bench/ratio.ts';
import type { Row } from '../../bench/row.ts';
import { type Html, html } from '../html/html.ts';
import { table } from '../html/tables.ts';
import { labels } from './bench-charts.ts';
import { LOAD, loadCells, spreadText } from './cells.ts';

export function ratioTables(rows: readonly Row[]): Html | undefined {
  const answers = ratioTable(rows, (own, other) => {
    const ratio = ratioOf(own, other);
    return ratio && `${ratio.median.toFixed(2)} ${spreadText(ratio)}`;
  });
  if (answers === undefined) return undefined;
  const cpu = ratioTable(rows, (own, other) => {
    const [mine, its] = [own.cpuUs?.busiest, other.cpuUs?.busiest];
    return mine === undefined || its === undefined ? undefined : (its / mine).toFixed(2);
  });
  return html`<section>
    <h2>Throughput of Hermes relative to other stores</h2>
    ${answers}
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
  textOf: (own: Row, other: Row) => string | undefined,
): Html | undefined {
  const label = labels(rows);
  const base = rows.filter(({ store, rate }) => store === 'hermes' && rate === null);
  const others = rows.filter(
    (row) => row.store !== 'hermes' && base.some((own) => comparable(own, row)),
  );
  const names = [...new Set(others.map(label))];
  const lines = base.flatMap((own) => {
    const cells = names.map((name) => {
      const other = others.find((row) => label(row) === name && comparable(own, row));
      const text = other && textOf(own, other);
      return text === undefined ? '' : `${text}${paperText(own, other as Row)}`;
    });
    return cells.every((cell) => cell === '') ? [] : [[...loadCells(own), ...cells]];
  });
  if (lines.length === 0) return undefined;
  return table([...LOAD, ...names.map((name) => ({ name: `vs. ${name}`, figures: true }))], lines);
}

function comparable(own: Row, other: Row): boolean {
  return tookTurns(own, other) && sameDurability(own, other);
}

function paperText(own: Row, { store }: Row): string {
  const rival = PAPER_RIVALS.find((name) => name === store);
  const paper = rival && paperRatio(rival, own);
  return paper === undefined ? '' : ` (${paper.toFixed(1)})`;
}
