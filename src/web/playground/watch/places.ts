/** The layout of the diagram in pixels, with nodes on a circle and messages in flight between them. */
import type { NodeName } from '../../../base/operation.ts';
import type { Flight } from '../../../kv/scene/frames.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Places {
  readonly width: number;
  readonly height: number;
  /** The radius of a node. */
  readonly radius: number;
  readonly nodes: ReadonlyMap<NodeName, Point>;
}

export function placesOf(names: readonly NodeName[], width: number): Places {
  const radius = width < 500 ? 29 : 36;
  const round = Math.min(width / 2 - radius - 14, names.length > 5 ? 175 : 150);
  const isPair = names.length === 2;
  const height = 2 * ((isPair ? 20 : round) + radius) + 62;
  const nodes = names.map((name, i): [NodeName, Point] => {
    const angle = (2 * Math.PI * i) / names.length - (isPair ? Math.PI : Math.PI / 2);
    const x = width / 2 + round * Math.cos(angle) * (width < 500 ? 1 : 1.35);
    return [name, { x, y: height / 2 + round * Math.sin(angle) }];
  });
  return { width, height, radius, nodes: new Map(nodes) };
}

/** The number of steps assumed for a message whose delivery is not yet known. */
const LONG = 12;

/**
 * Returns a message's position at a point in the playback. Messages in opposite directions are offset so that they pass
 * each other.
 */
export function placeOf(flight: Flight, { nodes, radius }: Places, place: number): Point {
  const [from, to] = [nodes.get(flight.from), nodes.get(flight.to)];
  if (from === undefined || to === undefined) return { x: 0, y: 0 };
  const ends = flight.ended ?? flight.sent + LONG;
  const part = Math.max(0, Math.min(0.96, (place - flight.sent) / Math.max(1, ends - flight.sent)));
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy) || 1;
  const way = radius + part * (length - 2 * radius);
  const aside = 9;
  return {
    x: from.x + (dx * way - dy * aside) / length,
    y: from.y + (dy * way + dx * aside) / length,
  };
}
