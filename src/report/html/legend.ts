/** Renders the legend of a chart. */
import { type Html, html, trusted } from './html.ts';

/** A legend entry: an SVG fragment of 26 × 12 units and its meaning. */
export type LegendEntry = readonly [drawing: string, meaning: string];

export function renderLegend(entries: readonly LegendEntry[]): Html {
  return html`<ul class="key">
    ${entries.map(([drawing, text]) => html`<li>${trusted(`<svg viewBox="0 0 26 12" aria-hidden="true">${drawing}</svg>`)}${text}</li>`)}
  </ul>`;
}
