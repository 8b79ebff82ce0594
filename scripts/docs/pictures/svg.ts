/**
 * The SVG elements of the manual's pictures. A picture has the palette of hermes's sequence diagrams and an opaque
 * background, so it is legible even if the page's theme differs from the browser's.
 */
import { SVG_STYLE } from '../../../src/base/diagram/svg-style.ts';
import { escapeXml } from '../../../src/base/escape-xml.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Rectangle extends Point {
  readonly width: number;
  readonly height: number;
}

export interface Picture {
  /** The text alternative for screen readers. */
  readonly title: string;
  readonly width: number;
  readonly height: number;
}

/** A line of text and its CSS classes. */
export type Label = readonly [text: string, classes?: string];

const LINE_HEIGHT = 16;

const STYLE = [
  SVG_STYLE,
  'svg{font-family:Helvetica,Arial,"Liberation Sans",sans-serif}',
  'text{font-size:13px;text-anchor:middle}.start{text-anchor:start}.end{text-anchor:end}',
  '.bold{font-weight:600}.small{font-size:12px}.soft{fill:var(--soft)}.fault{fill:var(--bad);font-weight:600}',
  '.box{fill:var(--box);stroke:var(--life)}.frame{fill:none;stroke:var(--soft);stroke-dasharray:4 3}',
  '.blue{fill:var(--view)}.green{fill:var(--valid)}.amber{fill:var(--busy)}.red{fill:var(--wrong)}',
  '.line{stroke:var(--soft);stroke-width:1.2;fill:none}.line.directed{marker-end:url(#head)}.line.faint{stroke:var(--life)}',
].join('\n');

const ARROWHEAD =
  '<marker id="head" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="7" markerHeight="7" orient="auto"><path class="soft" d="M0 0 8 4 0 8z"/></marker>';

/** Returns the source of an SVG file. */
export function drawPicture(picture: Picture, elements: readonly string[]): string {
  const { title, width, height } = picture;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img">`,
    `<title>${escapeXml(title)}</title>`,
    `<style>${STYLE}</style>`,
    `<defs>${ARROWHEAD}</defs>`,
    `<rect class="page" width="${width}" height="${height}"/>`,
    ...elements,
    '</svg>',
    '',
  ].join('\n');
}

/** Draws text that is centred vertically on the point and, unless its classes say otherwise, horizontally too. */
export function drawLabel({ x, y }: Point, [text, classes = '']: Label): string {
  return `<text class="${classes}" x="${round(x)}" y="${round(y + 4)}">${escapeXml(text)}</text>`;
}

/** Draws a rectangle with the labels at its centre. */
export function drawBox(area: Rectangle, labels: readonly Label[], classes = 'box'): string {
  const { x, y, width, height } = area;
  const top = y + (height - (labels.length - 1) * LINE_HEIGHT) / 2;
  return [
    `<rect class="${classes}" x="${round(x)}" y="${round(y)}" width="${round(width)}" height="${round(height)}" rx="4"/>`,
    ...labels.map((label, i) => drawLabel({ x: x + width / 2, y: top + i * LINE_HEIGHT }, label)),
  ].join('\n');
}

/** Draws a line. The class `directed` adds an arrowhead at its end. */
export function drawLine(from: Point, to: Point, classes = ''): string {
  return `<path class="line ${classes}" d="M${round(from.x)} ${round(from.y)}L${round(to.x)} ${round(to.y)}"/>`;
}

function round(coordinate: number): number {
  return Math.round(coordinate * 10) / 10;
}
