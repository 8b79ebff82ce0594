/** Writes anomaly files in Maelstrom's layout: `elle/` for transactions and `linear.svg` for each register. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { escapeXml } from '../../base/escape-xml.ts';
import type { Evidence } from '../../maelstrom/checkers/workload-result.ts';
import { cycleFile } from '../charts/cycle-figure.ts';
import { pairOperations } from '../html/operations.ts';
import { PAGE_STYLE } from '../html/page-style.ts';
import { selectWindow } from '../html/window.ts';
import { windowFigure } from '../html/window-figure.ts';
import { transactionLines } from '../transaction-text.ts';
import type { FaultSpan } from './faults.ts';

/** Writes `elle/TYPE.txt`, which explains all anomalies of a type, and a diagram `elle/TYPE/N.svg` for each. */
export function writeElle(dir: string, evidence: readonly Evidence[]): void {
  const elle = join(dir, 'elle');
  rmSync(elle, { recursive: true, force: true });
  for (const [type, ofType] of Map.groupBy(evidence, ({ anomaly }) => anomaly.type)) {
    mkdirSync(join(elle, type), { recursive: true });
    const texts = ofType.map(({ anomaly }, i) => {
      const lines = transactionLines(anomaly);
      return [`${type} #${i}`, '', ...(lines.length > 0 ? lines : [anomaly.why])].join('\n');
    });
    writeFileSync(join(elle, `${type}.txt`), `${texts.join('\n\n\n')}\n`);
    for (const [i, { anomaly }] of ofType.entries()) {
      const drawing = cycleFile(anomaly);
      if (drawing !== undefined) writeFileSync(join(elle, type, `${i}.svg`), drawing);
    }
  }
}

/** The height in pixels of the title above the diagram in `linear.svg`. */
const TITLE_HEIGHT = 40;

/** Draws the operations around a response that cannot be linearized. */
export function linearFigure(
  { anomaly, events }: Evidence,
  faults: readonly FaultSpan[],
): string | undefined {
  const window = selectWindow(anomaly, pairOperations({ events }));
  if (window === undefined) return undefined;
  const spans = faults.map(({ kind, nodes, from, to }, id) => {
    const names = { kind, name: kind, shape: '', nodes, text: [kind, ...nodes].join(' ') };
    const times = { fromNs: from * 1000, toNs: to * 1000, healedNs: to * 1000 };
    const unknownEffect = { counters: undefined, tookEffect: undefined };
    return { id, ...names, ...times, ...unknownEffect, isStanding: false };
  });
  const drawing = windowFigure(window, { faults: spans, timed: true }).text;
  const [, width, height] = (/viewBox="0 0 (\d+) (\d+)"/.exec(drawing) ?? []).map(Number);
  const totalHeight = Number(height) + TITLE_HEIGHT;
  const title = `Key ${anomaly.key} is not linearizable`;
  const begin = [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 ${-TITLE_HEIGHT} ${width} ${totalHeight}" width="${width}" height="${totalHeight}">`,
    `<desc>${escapeXml(anomaly.why)}</desc>`,
    `<style>${PAGE_STYLE}</style>`,
    `<rect class="page" y="${-TITLE_HEIGHT}" width="${width}" height="${totalHeight}"/>`,
    `<text class="head" x="16" y="-12">${title}</text>`,
  ];
  return drawing.replace(/^<svg[^>]*>/, begin.join('\n'));
}
