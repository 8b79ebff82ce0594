/**
 * Parses configuration names. For example, `3-w110-r001-rem1` means three nodes, one write at each of the first two, a
 * read-modify-write at the third, and one removal.
 */
import { type Bounds, DEFAULT_BOUNDS } from '../protocols/model/bounds.ts';
import type { Protocol } from '../protocols/protocol.ts';

/**
 * Returns the bounds that a name describes, or undefined if the name is invalid. The name of a protocol option enables
 * that option (`-x1`). With `-orphans`, only updates of removed coordinators are replayed.
 */
export function parseConfiguration(
  name: string,
  protocol: Pick<Protocol, 'options'>,
): Bounds | undefined {
  const [nodes = '', ...parts] = name.split('-');
  if (!/^[1-9]$/.test(nodes)) return undefined;
  let bounds: Bounds = { ...DEFAULT_BOUNDS, nodes: Number(nodes) };
  for (const part of parts) {
    const overrides = parsePart(part, bounds, protocol.options);
    if (overrides === undefined) return undefined;
    bounds = { ...bounds, ...overrides };
  }
  return bounds;
}

function parsePart(
  part: string,
  bounds: Bounds,
  options: Protocol['options'],
): Partial<Bounds> | undefined {
  const [, word = '', digits = ''] = /^([a-z]+)(\d*)$/.exec(part) ?? [];
  const perNode = Array.from(digits, Number);
  const fitsNodeCount = perNode.length > 0 && perNode.length <= bounds.nodes;
  if (part === 'orphans') return { replays: 'orphans' };
  if (typeof options[part]?.default === 'boolean')
    return { options: { ...bounds.options, [part]: true } };
  if (word === 'w' && fitsNodeCount) return { writes: perNode };
  if (word === 'r' && fitsNodeCount) return { rmws: perNode };
  if (word === 'g' && fitsNodeCount) return { reads: perNode };
  if (word === 'd' && fitsNodeCount) return { deletes: perNode };
  if (word === 'p' && fitsNodeCount) return { pipelines: perNode };
  if (word === 'swp' && digits !== '') return { sweeps: Number(digits) };
  if (word === 'rem' && digits !== '') return { removals: Number(digits) };
  if (word === 'rst' && digits !== '') return { restarts: Number(digits) };
  if (word === 'e' && digits !== '') return { resends: Number(digits) };
  return word === 'k' && digits !== '' ? { keys: Number(digits) } : undefined;
}
