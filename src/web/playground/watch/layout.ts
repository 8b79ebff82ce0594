/** The layout of the diagram in pixels, with nodes on a circle and messages in flight between them. */
import type { NodeName } from '../../../base/operation.ts';
import type { Flight } from '../../../kv/scene/frames.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** The radius of a node. */
  readonly radius: number;
  readonly nodes: ReadonlyMap<NodeName, Point>;
}

export function layOutNodes(names: readonly NodeName[], width: number): Layout {
  const radius = width < 500 ? 29 : 36;
  const ringRadius = Math.min(width / 2 - radius - 14, names.length > 5 ? 175 : 150);
  const isPair = names.length === 2;
  const height = 2 * ((isPair ? 20 : ringRadius) + radius) + 62;
  const nodes = names.map((name, i): [NodeName, Point] => {
    const angle = (2 * Math.PI * i) / names.length - (isPair ? Math.PI : Math.PI / 2);
    const x = width / 2 + ringRadius * Math.cos(angle) * (width < 500 ? 1 : 1.35);
    return [name, { x, y: height / 2 + ringRadius * Math.sin(angle) }];
  });
  return { width, height, radius, nodes: new Map(nodes) };
}

/** The number of steps assumed for a message whose delivery is not yet known. */
const ASSUMED_STEPS = 12;

/**
 * Returns a message's position at a point in the playback. Messages in opposite directions are offset so that they pass
 * each other.
 */
export function messagePosition(
  flight: Flight,
  { nodes, radius }: Layout,
  position: number,
): Point {
  const from = nodes.get(flight.from);
  const to = nodes.get(flight.to);
  if (from === undefined || to === undefined) return { x: 0, y: 0 };
  const ends = flight.ended ?? flight.sent + ASSUMED_STEPS;
  const part = Math.max(
    0,
    Math.min(0.96, (position - flight.sent) / Math.max(1, ends - flight.sent)),
  );
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const length = Math.hypot(dx, dy) || 1;
  const distance = radius + part * (length - 2 * radius);
  const offset = 9;
  return {
    x: from.x + (dx * distance - dy * offset) / length,
    y: from.y + (dy * distance + dx * offset) / length,
  };
}
