import { expect, test } from 'vitest';
import { figureInput, withFaults } from './run.case.ts';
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
  expect(chart).toMatch(/>kill<\/text>[^]*>one \{n2\}<\/text>/);
  expect([...chart.matchAll(/class="epoch"[^>]*>(\w+)</g)].map(([, text]) => text)).toEqual([
    'view',
    '2',
    '3',
  ]);
  expect(chart).toContain('<title>n2 silent</title>');
});

function listTexts(svg: string, name: string): string[] {
  return [...svg.matchAll(new RegExp(`class="${name}"[^>]*>([^<]*)<`, 'g'))].map(([, t = '']) => t);
}

test('gives each kind one row, and shortens the labels that would overlap', () => {
  const drawn = throughputFigure(
    withFaults(
      ['kill', 100, 110],
      ['kill', 120, 130],
      ['pause', 150, 900],
      ['kill', 200, 210],
      ['custom', 400, 500, { shape: 'flush <all>' }],
    ),
  );
  expect(listTexts(drawn, 'node')).toEqual(['kill', 'pause', 'flush &lt;al…', 'n1', 'n2']);
  expect(listTexts(drawn, 'name')).toEqual(['', 'n2', 'one {n2}', 'one {n2}', '{n2}']);
  const kills = [...drawn.matchAll(/class="bar kill" x="[\d.]+" y="(\d+)"/g)].map(([, y]) => y);
  expect(kills).toEqual(Array(3).fill(kills[0]));
});

test('shades neither a standing fault nor a kind that is nearly always in force', () => {
  const listBands = (...faults: Parameters<typeof withFaults>) => {
    const [group = ''] =
      /<g class="band">[^]*?<\/g>/.exec(throughputFigure(withFaults(...faults))) ?? [];
    return [...group.matchAll(/<rect class="(\w+)"/g)].map(([, kind]) => kind);
  };
  const stops: Parameters<typeof withFaults> = [
    ['kill', 200, 300],
    ['pause', 250, 900],
  ];
  expect(listBands(['link', 0, 1000], ...stops)).toEqual(['pause', 'kill']);
  expect(listBands(['link', 0, 260], ...stops)).toEqual(['pause', 'link', 'kill']);
  const handovers = listBands(['partition', 0, 1500], ['partition', 1490, 2900], ...stops);
  expect(handovers).toEqual(['pause', 'kill']);
});

test('outlines the anomaly across all plots', () => {
  const anomalies = [
    { type: 'outage', why: '', operations: [], detail: { fromNs: 1.5e9, outageMs: 1500 } },
  ];
  const drawn = throughputFigure({ ...figureInput(), anomalies });
  elements(drawn);
  expect(drawn).toMatch(/<rect class="anomaly" x="501" [^>]*width="442"[^>]*><title>anomaly, 1.5/);
  expect(chart).not.toContain('class="anomaly"');
});

test('draws a run without operations', () => {
  const history = { header: { hermes: 1, nodes: ['n1'] } as const, events: [], nemesis: [] };
  const drawn = throughputFigure({ history, samples: [], subtitle: '' });
  elements(drawn);
  expect(drawn).toContain('No faults.');
  expect(drawn).not.toMatch(/NaN|undefined|Infinity/);
});
