/** Builds the geometry of an arrow: a curve or a polyline with rounded corners, and its head. */
import { round } from './frame.ts';

export type Point = readonly [x: number, y: number];

export interface Route {
  /** The SVG path of the arrow's line, which ends at the arrowhead. */
  readonly path: string;
  /** The corners of the arrowhead. */
  readonly head: string;
  /** The candidate label positions, best first. */
  readonly labels: readonly Point[];
}

const HEAD = 9;
const CORNER = 12;

/** Builds a route from a cubic Bézier curve. */
export function curveRoute(curve: readonly [Point, Point, Point, Point]): Route {
  const [p, q, r, s] = curve;
  const [back, head] = headAt(r, s);
  return {
    path: `M${text(p)} C${text(q)} ${text(r)} ${text(back)}`,
    head,
    labels: [0.5, 0.38, 0.62, 0.28, 0.72].map((t) => bezierPoint(curve, t)),
  };
}

/** Builds a route from a polyline. Labels are placed on its longest vertical segment. */
export function polylineRoute(points: readonly Point[]): Route {
  const last = points.length - 1;
  const [back, head] = headAt(points[last - 1] as Point, points[last] as Point);
  const stops = [...points.slice(0, last), back];
  const chunks = stops.slice(1, last).map((corner, i) => {
    const before = stops[i] as Point;
    const after = stops[i + 2] as Point;
    return `L${text(towards(corner, before))} Q${text(corner)} ${text(towards(corner, after))}`;
  });
  const [from, to] = longestVertical(points);
  return {
    path: `M${text(points[0] as Point)} ${chunks.join(' ')} L${text(back)}`,
    head,
    labels: [0.5, 0.35, 0.65, 0.2, 0.8].map((t) => [from[0], from[1] + t * (to[1] - from[1])]),
  };
}

function longestVertical(points: readonly Point[]): readonly [Point, Point] {
  const length = (i: number): number =>
    points[i]?.[0] === points[i + 1]?.[0]
      ? Math.abs((points[i + 1] as Point)[1] - (points[i] as Point)[1])
      : -1;
  const [first = 0] = points
    .slice(0, -1)
    .map((_, i) => i)
    .toSorted((a, b) => length(b) - length(a));
  return [points[first] as Point, points[first + 1] as Point];
}

/** Returns a point near `corner` in the direction of `other`, at most halfway to it. */
function towards(corner: Point, other: Point): Point {
  const length = Math.hypot(other[0] - corner[0], other[1] - corner[1]) || 1;
  const part = Math.min(CORNER, length / 2) / length;
  return [corner[0] + part * (other[0] - corner[0]), corner[1] + part * (other[1] - corner[1])];
}

/** Returns the end of the line and an arrowhead that points from `from` to `tip`. */
function headAt(from: Point, tip: Point): readonly [back: Point, head: string] {
  const length = Math.hypot(tip[0] - from[0], tip[1] - from[1]) || 1;
  const dx = (tip[0] - from[0]) / length;
  const dy = (tip[1] - from[1]) / length;
  const back: Point = [tip[0] - HEAD * dx, tip[1] - HEAD * dy];
  const corner = (side: 1 | -1): Point => [
    back[0] - (side * HEAD * dy) / 2,
    back[1] + (side * HEAD * dx) / 2,
  ];
  return [back, [tip, corner(1), corner(-1)].map(text).join(' ')];
}

/** Evaluates a cubic Bézier curve at `t`, from 0 to 1. */
export function bezierPoint([p, q, r, s]: readonly [Point, Point, Point, Point], t: number): Point {
  const u = 1 - t;
  const coordinate = (axis: 0 | 1): number =>
    u * u * u * p[axis] + 3 * u * u * t * q[axis] + 3 * u * t * t * r[axis] + t * t * t * s[axis];
  return [coordinate(0), coordinate(1)];
}

function text([x, y]: Point): string {
  return `${round(x)},${round(y)}`;
}
