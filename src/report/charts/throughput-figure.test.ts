import { expect, test } from 'vitest';
import { figureInput } from './run.case.ts';
import { throughputFigure } from './throughput-figure.ts';

const chart = throughputFigure(figureInput());

/** Returns the element names in document order. Throws on a mismatched tag. */
function elements(xml: string): string[] {
  const open: string[] = [];
  const names: string[] = [];
  for (const [, close, name = '', , empty] of xml.matchAll(
    /<(\/?)([a-z]+)((?: [\w:-]+="[^"<]*")*)(\/?)>/g,
  )) {
    if (close === '/') expect(open.pop()).toBe(name);
    else {
      names.push(name);
      if (empty !== '/') open.push(name);
    }
  }
  expect(open).toEqual([]);
  return names;
}

test('is well-formed and deterministic, and has a text description', () => {
  expect(throughputFigure(figureInput())).toBe(chart);
  const names = elements(chart);
  expect(names[0]).toBe('svg');
  expect(chart.match(/</g)).toHaveLength(chart.match(/>/g)?.length ?? 0);
  expect(chart).toContain('hermes &lt;5 nodes&gt; &amp; &quot;more&quot; · seed 7');
  expect(chart).toContain('2 nodes, 3.00 s.');
  expect(chart).toContain('2 view changes. Faults: kill one {n2}.');
  expect(chart).toContain('prefers-color-scheme:dark');
  expect(chart).not.toMatch(/NaN|undefined|Infinity/);
});

test("shows the labelled fault, the numbered views and the node's outage", () => {
  const [, x = '', width = ''] =
    /<rect class="bar kill" x="([\d.]+)" y="\d+" width="([\d.]+)"/.exec(chart) ?? [];
  const plot = 960 - 68 - 20;
  expect(Number(x)).toBeCloseTo(68 + plot / 3, 0);
  expect(Number(width)).toBeCloseTo((0.8 * plot) / 3, 0);
  expect(chart).toContain('>kill one {n2}</text>');
  expect([...chart.matchAll(/class="epoch"[^>]*>(\w+)</g)].map(([, text]) => text)).toEqual([
    'view',
    '2',
    '3',
  ]);
  expect(chart).toContain('<title>n2 silent</title>');
});

test('keeps the labels of frequent faults from overlapping', () => {
  const input = figureInput();
  const { nemesis } = input.history;
  const many = Array.from({ length: 20 }, (_, i) =>
    nemesis.map((event) => ({
      ...event,
      time: event.time + i * 40e6,
      value: { ...event.value, id: i, endedNs: event.time + i * 40e6 },
    })),
  ).flat();
  const drawn = throughputFigure({ ...input, history: { ...input.history, nemesis: many } });
  const names = [...drawn.matchAll(/class="name" x="([\d.]+)" y="(\d+)"/g)].map(([, x, y]) => ({
    x: Number(x),
    y: Number(y),
  }));
  expect(names).toHaveLength(20);
  for (const a of names)
    for (const b of names)
      if (a !== b && a.y === b.y) expect(Math.abs(a.x - b.x)).toBeGreaterThan(13 * 5.9);
});

test('draws a run without operations', () => {
  const history = { header: { hermes: 1, nodes: ['n1'] } as const, events: [], nemesis: [] };
  const drawn = throughputFigure({ history, samples: [], subtitle: '' });
  elements(drawn);
  expect(drawn).toContain('No faults.');
  expect(drawn).not.toMatch(/NaN|undefined|Infinity/);
});
