/** The colours and fonts of the charts, for light and dark themes. Faults are always labelled as well as coloured. */
import { KINDS } from '../../nemesis/kinds.ts';

const KIND_COLORS: Readonly<Record<string, readonly [light: string, dark: string]>> = {
  ...Object.fromEntries(
    Object.entries(KINDS).flatMap(([kind, { colors }]) => (colors ? [[kind, colors]] : [])),
  ),
  other: ['#666666', '#bbbbbb'],
};

export const COLORED_KINDS: readonly string[] = Object.keys(KIND_COLORS);

/** The colour of each type of edge, as the name of another colour in this file. */
const EDGES: Readonly<Record<string, string>> = {
  ww: 'partition',
  wr: 'member',
  rw: 'loss',
  process: 'soft',
  realtime: 'soft',
  version: 'disconnect',
};

const LIGHT = {
  page: '#ffffff',
  text: '#1f2430',
  soft: '#5c6370',
  grid: '#e6e8ec',
  line: '#1864ab',
  area: '#a5c8ea',
  out: '#d9dce2',
  view: '#868e96',
};

const DARK = {
  page: '#14171c',
  text: '#e9ecef',
  soft: '#a3abb8',
  grid: '#2a2f38',
  line: '#74b7f2',
  area: '#29527a',
  out: '#3a404b',
  view: '#8a93a0',
};

function variables(colors: Readonly<Record<string, string>>, dark: 0 | 1): string {
  const base = Object.entries(colors).map(([name, value]) => `--${name}:${value}`);
  const kinds = Object.entries(KIND_COLORS).map(([kind, pair]) => `--${kind}:${pair[dark]}`);
  return [...base, ...kinds].join(';');
}

/** The colours as CSS variables, for pages that contain charts. */
export const LIGHT_COLORS = variables(LIGHT, 0);
export const DARK_COLORS = variables(DARK, 1);

/** The chart style sheet. */
export const STYLE = [
  `svg{${LIGHT_COLORS};font-family:system-ui,"Segoe UI",Roboto,"DejaVu Sans",sans-serif}`,
  `@media (prefers-color-scheme:dark){svg{${DARK_COLORS}}}`,
  'text{fill:var(--text);font-size:11px}.node{font-size:10.5px}',
  // An outline keeps labels legible where they cross lines.
  '.name,.label,.epoch{paint-order:stroke;stroke:var(--page);stroke-width:3px;stroke-linejoin:round}',
  '.head{font-size:16px;font-weight:600}.sub{font-size:12px;fill:var(--soft)}',
  '.tick,.label,.epoch,.state{fill:var(--soft)}.state{font-style:italic}',
  '.page{fill:var(--page)}.grid{stroke:var(--grid);stroke-width:1}.axis{stroke:var(--view);stroke-width:.5}',
  '.area{fill:var(--area);opacity:.75}.line{fill:none;stroke:var(--line);stroke-width:1.4}.thin{stroke-width:1}',
  '.out{fill:var(--out)}.view{stroke:var(--view);stroke-width:1;stroke-dasharray:3 3}',
  '.band{opacity:.12}.missed{opacity:.4}',
  '.anomaly{fill:none;stroke:var(--partition);stroke-width:1.6}.anomaly-name{fill:var(--partition);font-weight:600}',
  // These rules style transactions and their edges, which are labelled as well as coloured.
  '.lane{fill:var(--out);opacity:.28}.txn rect{fill:var(--page);stroke:var(--line);stroke-width:1.4}.txn.fail rect{stroke:var(--partition);stroke-dasharray:2 3}.txn.info rect{stroke-dasharray:6 3}',
  '.who{font-weight:600;font-size:12.5px}.when{fill:var(--soft);font-size:11px}.micro{font-family:ui-monospace,"DejaVu Sans Mono",Consolas,monospace}',
  ...Object.entries(EDGES).map(
    ([kind, color]) =>
      `.edge.${kind} path{stroke:var(--${color})}.edge.${kind} polygon,.kind.${kind}{fill:var(--${color})}`,
  ),
  '.edge path{fill:none;stroke-width:1.7}.edge.process path,.edge.realtime path{stroke-dasharray:5 3}.edge:hover path{stroke-width:3}',
  '.kind{font-size:12px;font-weight:600}',
  ...Object.keys(KIND_COLORS).map((kind) => `.${kind}{fill:var(--${kind})}`),
].join('\n');
