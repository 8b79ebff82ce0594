/** Tests the diagrams of anomalies found in randomly generated histories. */
import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { checkTxnHistory } from '../../checkers/elle/check-transactions.ts';
import { LEVELS, type Level, runStore } from '../../checkers/elle/store.case.ts';
import type { Anomaly } from '../../checkers/verdict.ts';
import { TXN_KINDS, type TxnKind } from '../../history/columnar/txns.ts';
import { cycleText } from '../cycle-text.ts';
import { cycleFigure, cycleFile } from './cycle-figure.ts';
import { layOut } from './cycle-layout.ts';
import { buildCycleDiagram } from './cycle-diagram.ts';

function anomalies(cases: number): Anomaly[] {
  return Array.from({ length: cases }, (_, i) => {
    const r = random(`drawn/${i}`);
    const kind = TXN_KINDS[i % 2] as TxnKind;
    const level = LEVELS[r.below(LEVELS.length)] as Level;
    const shape = { clients: 4, keys: 2, microsMax: 4, crashed: 10, aborted: 10 };
    const events = runStore(r, { kind, level, txns: 30, ...shape });
    const history = { header: { hermes: 1 as const }, events, nemesis: [] };
    const verdict = checkTxnHistory(history, {
      keyAssumptions: i % 4 === 1 ? ['linearizable-keys'] : [],
    });
    return verdict.valid === false ? verdict.anomalies : [];
  }).flat();
}

const DRAWN = anomalies(60);

test('covers every type of anomaly', () => {
  const types = new Set(DRAWN.map(({ type }) => type));
  for (const type of ['G0', 'G1a', 'G1c', 'G-single-item', 'lost-update', 'cyclic-versions'])
    expect(types, type).toContain(type);
});

test('keeps boxes from overlapping and within the diagram', () => {
  for (const anomaly of DRAWN) {
    const shown = buildCycleDiagram(anomaly);
    if (shown === undefined) throw new Error(`${anomaly.type} is not drawn`);
    const { boxes, width, height, arrows } = layOut(shown);
    for (const [i, a] of boxes.entries()) {
      expect(a.x >= 0 && a.x + a.width <= width && a.y >= 0 && a.y + a.height <= height).toBe(true);
      for (const b of boxes.slice(i + 1))
        if (a.y === b.y) expect(a.x + a.width < b.x || b.x + b.width < a.x).toBe(true);
    }
    for (const { at, labelWidth, path } of arrows) {
      expect(path).not.toContain('NaN');
      expect(at[0] - labelWidth / 2).toBeGreaterThan(0);
      expect(at[0] + labelWidth / 2).toBeLessThan(width);
    }
  }
});

test('gives each transaction in a cycle an incoming and an outgoing arrow', () => {
  for (const anomaly of DRAWN) {
    if (anomaly.detail?.['cycle'] === undefined) continue;
    const { boxes, arrows } = buildCycleDiagram(anomaly) ?? { boxes: [], arrows: [] };
    for (const i of boxes.keys()) {
      expect(arrows.some(({ from }) => from === i)).toBe(true);
      expect(arrows.some(({ to }) => to === i)).toBe(true);
    }
    const drawn = cycleFigure(anomaly) ?? '';
    expect(drawn.split('class="txn ')).toHaveLength(boxes.length + 1);
    expect(drawn.split('<polygon')).toHaveLength(arrows.length + 1);
    for (const { label } of arrows) expect(drawn).toContain(`>${label}</text>`);
  }
});

test('produces a well-formed SVG file for any keys and values', () => {
  const [first] = DRAWN.filter(({ detail }) => detail?.['cycle'] !== undefined);
  const steps = first?.detail?.['cycle'] as readonly object[];
  const unusual = {
    ...(first as Anomaly),
    key: '<script>"&',
    detail: { ...first?.detail, cycle: steps.map((step) => ({ ...step, key: '<b a="' })) },
  };
  const text = cycleFile(unusual) ?? '';
  expect(text).toMatch(/^<svg [\s\S]*<\/svg>\n$/);
  expect(text).not.toContain('<script');
  expect(text).not.toContain('<b a');
});

test('fits the text diagram in a terminal and labels every edge', () => {
  for (const anomaly of DRAWN) {
    const lines = cycleText(anomaly);
    const { arrows } = buildCycleDiagram(anomaly) ?? { arrows: [] };
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(80);
    for (const { label } of arrows) expect(lines.join('\n')).toContain(label);
  }
});

test('draws nothing for a non-transactional anomaly', () => {
  const other = { type: 'nonlinearizable', key: 1, why: 'no order', operations: [1, 2] };
  expect(cycleFigure(other)).toBeUndefined();
  expect(cycleText(other)).toEqual([]);
});
