/** Lays out the boxes and arrows of a cycle diagram. */
import { type Point, type Route, bezierPoint, polylineRoute, curveRoute } from './cycle-route.ts';
import { CHAR_WIDTH } from './frame.ts';
import type { Arrow, Box, CycleDiagram } from './cycle-diagram.ts';

export interface PlacedBox {
  readonly box: Box;
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

export interface DrawnArrow extends Arrow {
  readonly path: string;
  /** The corners of the arrowhead. */
  readonly head: string;
  /** The centre and width of the label. */
  readonly at: Point;
  readonly labelWidth: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly rows: readonly { readonly name: string; readonly y: number; readonly height: number }[];
  readonly boxes: readonly PlacedBox[];
  readonly arrows: readonly DrawnArrow[];
}

const LEFT = 118;
const RIGHT = 24;
const TOP = 22;
/** The spacing between events, between boxes in a row, and between rows. */
const STEP = 26;
const BOX_GAP = 112;
const BETWEEN_ROWS = 74;
const LINE = 16;
/** The maximum length of a line in a box. Longer lines are truncated. */
const MAX_LINE_LENGTH = 46;

/** Computes the layout. Rows are ordered by the start of their first box. */
export function layOut({ boxes, arrows }: CycleDiagram): Layout {
  const names = [...new Set([...boxes].toSorted((a, b) => a.from - b.from).map(({ row }) => row))];
  const boxColumns = columns(boxes);
  const heights = names.map((name) =>
    Math.max(...boxes.filter(({ row }) => row === name).map(boxHeight)),
  );
  let y = TOP;
  const rows = names.map((name, i) => {
    const height = heights[i] as number;
    const row = { name, y, height };
    y += height + BETWEEN_ROWS;
    return row;
  });
  const placed = boxes.map((box, i): PlacedBox => {
    const [x, width] = boxColumns[i] as readonly [number, number];
    return { box, x, width, y: rows[names.indexOf(box.row)]?.y ?? TOP, height: boxHeight(box) };
  });
  const drawnArrows = new ArrowRouter(placed, rows).draw(arrows);
  const bottomMargin = arrows.some(({ from, to }) => isArc(placed, from, to))
    ? BETWEEN_ROWS - 16
    : 0;
  return {
    width: Math.ceil(
      Math.max(
        ...placed.map((each) => each.x + each.width),
        ...drawnArrows.map(({ at, labelWidth }) => at[0] + labelWidth / 2),
      ) + RIGHT,
    ),
    height: Math.ceil(y - BETWEEN_ROWS + 16 + bottomMargin),
    rows,
    boxes: placed,
    arrows: drawnArrows,
  };
}

function boxHeight({ lines }: Box): number {
  return 27 + LINE * lines.length;
}

function boxWidth({ name, lines, from }: Box): number {
  const head = name.length + (lines.length === 0 ? 0 : ` · event ${from} · unknown`.length);
  const characters = Math.max(
    head,
    ...lines.map((line) => Math.min(MAX_LINE_LENGTH, line.length) + 2),
  );
  return Math.max(70, (CHAR_WIDTH + 0.8) * characters + 18);
}

/** Returns each box's left edge and width. Events keep their order and are spaced so that the text fits. */
function columns(boxes: readonly Box[]): (readonly [x: number, width: number])[] {
  const events = boxes
    .flatMap(({ from, to }, i) => [
      { at: from, i, ends: false },
      { at: to ?? Infinity, i, ends: true },
    ])
    .toSorted((a, b) => (a.at === b.at ? 0 : a.at - b.at));
  const begin: number[] = [];
  const end: number[] = [];
  const rowEnd = new Map<string, number>();
  let x = LEFT - STEP;
  for (const { i, ends } of events) {
    const box = boxes[i] as Box;
    if (ends) {
      x = Math.max(x + STEP, (begin[i] as number) + boxWidth(box));
      end[i] = x;
      rowEnd.set(box.row, x);
    } else {
      x = Math.max(x + STEP, (rowEnd.get(box.row) ?? -Infinity) + BOX_GAP);
      begin[i] = x;
    }
  }
  return boxes.map((_, i) => [begin[i] as number, (end[i] as number) - (begin[i] as number)]);
}

type Side = 'top' | 'bottom';

/** Returns whether two boxes are in the same row but not adjacent. */
function isArc(placed: readonly PlacedBox[], from: number, to: number): boolean {
  const a = placed[from] as PlacedBox;
  const b = placed[to] as PlacedBox;
  return a.y === b.y && !isAdjacent(placed, a, b);
}

function isAdjacent(placed: readonly PlacedBox[], a: PlacedBox, b: PlacedBox): boolean {
  return (
    a.y === b.y &&
    a.x < b.x &&
    !placed.some((each) => each.y === a.y && each.x > a.x && each.x < b.x)
  );
}

/** The clearance between a routed arrow and boxes, rows or other routed arrows. */
const CLEARANCE = 14;

class ArrowRouter {
  readonly #placed: readonly PlacedBox[];
  readonly #rows: Layout['rows'];
  /** The vertical segments of the arrows that are routed around boxes. */
  readonly #verticals: { readonly x: number; readonly top: number; readonly bottom: number }[] = [];
  /** The number of arrows that run along each side of each row. */
  readonly #alongside = new Map<string, number>();
  /** The arrows that touch each side of a box. */
  readonly #ends = new Map<string, { arrow: number; other: number }[]>();
  readonly #labels: { x: number; y: number; width: number }[] = [];

  constructor(placed: readonly PlacedBox[], rows: Layout['rows']) {
    this.#placed = placed;
    this.#rows = rows;
  }

  draw(arrows: readonly Arrow[]): DrawnArrow[] {
    const sides = arrows.map(({ from, to }, i) => this.#sides(from, to, i));
    return arrows.map((arrow, i) => {
      const labelWidth = (CHAR_WIDTH + 1.2) * arrow.label.length + 8;
      const route = this.#route(arrow, i, sides[i] as readonly [Side, Side], labelWidth);
      const { path, head, labels } = route;
      return { ...arrow, path, head, labelWidth, at: this.#placeLabel(labels, labelWidth) };
    });
  }

  #sides(from: number, to: number, arrow: number): readonly [Side, Side] {
    const a = this.#placed[from] as PlacedBox;
    const b = this.#placed[to] as PlacedBox;
    const sides = (a.y > b.y ? ['top', 'bottom'] : ['bottom', a.y < b.y ? 'top' : 'bottom']) as [
      Side,
      Side,
    ];
    if (!isAdjacent(this.#placed, a, b)) {
      this.#touch(from, sides[0], arrow, middle(b));
      this.#touch(to, sides[1], arrow, middle(a));
    }
    return sides;
  }

  #touch(box: number, side: Side, arrow: number, other: number): void {
    this.#ends.getOrInsertComputed(`${box} ${side}`, () => []).push({ arrow, other });
  }

  #route(
    { from, to }: Arrow,
    i: number,
    [out, into]: readonly [Side, Side],
    labelWidth: number,
  ): Route {
    const a = this.#placed[from] as PlacedBox;
    const b = this.#placed[to] as PlacedBox;
    if (isAdjacent(this.#placed, a, b)) {
      const y = a.y + Math.min(a.height, b.height) / 2;
      const x1 = a.x + a.width;
      const x2 = b.x;
      const third = (x2 - x1) / 3;
      return curveRoute([
        [x1, y],
        [x1 + third, y],
        [x2 - third, y],
        [x2, y],
      ]);
    }
    const x1 = this.#anchor(from, out, i);
    const x2 = this.#anchor(to, into, i);
    const y1 = edge(a, out);
    const y2 = edge(b, into);
    const bend = a.y === b.y ? 56 : Math.abs(y2 - y1) / 2;
    const curve = [
      [x1, y1],
      [x1, out === 'bottom' ? y1 + bend : y1 - bend],
      [x2, into === 'bottom' ? y2 + bend : y2 - bend],
      [x2, y2],
    ] as const;
    return this.#isFree(curve, a, b)
      ? curveRoute(curve)
      : this.#routeAround([x1, y1], [x2, y2], [a, b, out, into], labelWidth);
  }

  /** Returns whether a curve avoids all boxes except its two endpoints. */
  #isFree(curve: readonly [Point, Point, Point, Point], a: PlacedBox, b: PlacedBox): boolean {
    const points = Array.from({ length: 24 }, (_, i) => bezierPoint(curve, (i + 1) / 25));
    return this.#placed.every(
      (box) =>
        box === a ||
        box === b ||
        points.every(
          ([x, y]) =>
            x < box.x - 6 ||
            x > box.x + box.width + 6 ||
            y < box.y - 6 ||
            y > box.y + box.height + 6,
        ),
    );
  }

  /** Routes an arrow around the boxes: along the rows of both endpoints, and vertically between them. */
  #routeAround(
    [x1, y1]: Point,
    [x2, y2]: Point,
    [a, b, out, into]: readonly [PlacedBox, PlacedBox, Side, Side],
    labelWidth: number,
  ): Route {
    const exitY = this.#besideRow(a, out);
    const entryY = this.#besideRow(b, into);
    const top = Math.min(exitY, entryY);
    const bottom = Math.max(exitY, entryY);
    const x = this.#findVertical([x1, x2], top, bottom, labelWidth);
    this.#verticals.push({ x, top, bottom });
    return polylineRoute([
      [x1, y1],
      [x1, exitY],
      [x, exitY],
      [x, entryY],
      [x2, entryY],
      [x2, y2],
    ]);
  }

  /** Returns the x coordinate of a free vertical segment between two heights that minimizes the detour. */
  #findVertical(ends: readonly number[], top: number, bottom: number, labelWidth: number): number {
    const distance = CLEARANCE + labelWidth / 2;
    const boxes = this.#placed.filter(({ y, height }) => y < bottom && y + height > top);
    const others = this.#verticals.filter((other) => other.top < bottom && other.bottom > top);
    const isFree = (x: number): boolean =>
      x > LEFT &&
      boxes.every((box) => x <= box.x - distance || x >= box.x + box.width + distance) &&
      others.every((other) => Math.abs(other.x - x) >= labelWidth + 6);
    const detour = (x: number): number => ends.reduce((sum, end) => sum + Math.abs(end - x), 0);
    const candidates = [
      ...ends,
      ...boxes.flatMap((box) => [box.x - distance, box.x + box.width + distance]),
      ...others.flatMap((other) => [other.x - labelWidth - 6, other.x + labelWidth + 6]),
    ];
    // There is always space to the right of all boxes.
    const farthest = Math.max(...candidates);
    return candidates.filter(isFree).toSorted((a, b) => detour(a) - detour(b))[0] ?? farthest;
  }

  /** Returns the y coordinate at which the next arrow runs along a box's row. */
  #besideRow({ box: { row } }: PlacedBox, side: Side): number {
    const { y, height } = this.#rows.find(({ name }) => name === row) as Layout['rows'][number];
    const count = this.#alongside.get(`${side} ${row}`) ?? 0;
    this.#alongside.set(`${side} ${row}`, count + 1);
    const distance = CLEARANCE + 7 * (count % 4);
    return side === 'top' ? y - distance : y + height + distance;
  }

  /**
   * Returns the x coordinate at which an arrow meets a box. Arrows on one side are spread out in the order of their
   * other ends.
   */
  #anchor(box: number, side: Side, arrow: number): number {
    const { x, width } = this.#placed[box] as PlacedBox;
    const ends = (this.#ends.get(`${box} ${side}`) ?? []).toSorted(
      (p, q) => p.other - q.other || p.arrow - q.arrow,
    );
    const position = ends.findIndex((each) => each.arrow === arrow);
    return x + (width * (position + 1)) / (ends.length + 1);
  }

  /** Returns the first candidate position that does not overlap another label. */
  #placeLabel(candidates: readonly Point[], width: number): Point {
    const free = ([x, y]: Point): boolean =>
      this.#labels.every(
        (other) =>
          Math.abs(other.y - y) > 17 || Math.abs(other.x - x) > (other.width + width) / 2 + 8,
      );
    const at = candidates.find(free) ?? (candidates[0] as Point);
    this.#labels.push({ x: at[0], y: at[1], width });
    return at;
  }
}

function middle({ x, width }: PlacedBox): number {
  return x + width / 2;
}

function edge({ y, height }: PlacedBox, side: Side): number {
  return side === 'top' ? y : y + height;
}
