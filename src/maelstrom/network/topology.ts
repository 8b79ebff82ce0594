/** The neighbours suggested to each broadcast node. Nodes may still send to any other node. */

export type Topology = Readonly<Record<string, readonly string[]>>;

const SHAPES: Readonly<Record<string, (nodes: readonly string[]) => Topology>> = {
  grid,
  line: (nodes) => neighbours(nodes, (i) => [i - 1, i + 1]),
  total: (nodes) => neighbours(nodes, (i) => nodes.map((_, j) => j).filter((j) => j !== i)),
  tree: (nodes) => tree(nodes, 2),
  tree2: (nodes) => tree(nodes, 2),
  tree3: (nodes) => tree(nodes, 3),
  tree4: (nodes) => tree(nodes, 4),
};

export function topology(name: string, nodes: readonly string[]): Topology {
  return (SHAPES[name] as (nodes: readonly string[]) => Topology)(nodes);
}

function neighbours(
  nodes: readonly string[],
  neighbourIndexes: (i: number) => readonly number[],
): Topology {
  const named = (i: number): string[] => neighbourIndexes(i).flatMap((j) => nodes[j] ?? []);
  return Object.fromEntries(nodes.map((node, i) => [node, named(i)]));
}

/** Arranges the nodes in a near-square grid with at most four neighbours each. */
function grid(nodes: readonly string[]): Topology {
  const side = Math.ceil(Math.sqrt(nodes.length));
  return neighbours(nodes, (i) => [
    i + side,
    i - side,
    ...((i + 1) % side === 0 ? [] : [i + 1]),
    ...(i % side === 0 ? [] : [i - 1]),
  ]);
}

/** Arranges the nodes in a tree in breadth-first order, with the first node as the root. */
function tree(nodes: readonly string[], width: number): Topology {
  return neighbours(nodes, (i) => [
    ...(i === 0 ? [] : [Math.floor((i - 1) / width)]),
    ...Array.from({ length: width }, (_, k) => i * width + 1 + k),
  ]);
}
