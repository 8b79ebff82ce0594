/** Binary codecs for views and node references, used in messages, log records and saved states. */
import { type Codec, UINT, list, struct } from '../codec/codecs.ts';
import { readList, writeList } from '../codec/compound.ts';
import { MAX_NODES } from '../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../base/operation.ts';
import type { View } from './membership.ts';

/** Encodes a node id. Reading fails for an id that is out of range. */
export const ID: Codec<NodeId> = {
  write: (w, id) => w.uint(id),
  read(r) {
    const id = r.uint();
    if (id >= MAX_NODES) r.failed = true;
    return id;
  },
};

export const REF = struct<NodeRef>({ id: ID, inc: UINT });

/**
 * Encodes a table of numbers by id. JavaScript iterates integer keys in ascending order, so the encoding is canonical.
 */
const TABLE: Codec<Readonly<Record<NodeId, number>>> = {
  write(w, table) {
    writeList(w, Object.entries(table), (_, [id, x]) => {
      w.uint(Number(id));
      w.uint(x);
    });
  },
  read: (r) => Object.fromEntries(readList(r, () => [r.uint(), r.uint()] as const, MAX_NODES)),
};

const VIEW_FIELDS = struct<Omit<View, 'evicted' | 'lastEpoch'>>({
  epoch: UINT,
  full: list(REF, MAX_NODES),
  shadow: list(REF, MAX_NODES),
  gen: TABLE,
  maxInc: TABLE,
});

/**
 * Encodes a view. Reading fails if it lists more nodes than a cluster can have. The table of generations also carries the
 * optional fields: an evicted id has generation 0, and the last epoch of an id stands under that id plus `MAX_NODES`.
 */
export const VIEW: Codec<View> = {
  write(w, view) {
    const marks = (view.evicted ?? []).map((id) => [id, 0] as const);
    const epochs = listEntries(view.lastEpoch).map(([id, epoch]) => [MAX_NODES + id, epoch]);
    const entries = [...listEntries(view.gen), ...marks, ...epochs].slice(0, MAX_NODES);
    VIEW_FIELDS.write(w, { ...view, gen: Object.fromEntries(entries) });
  },
  read(r) {
    const view = VIEW_FIELDS.read(r);
    const entries = listEntries(view.gen);
    const gens = entries.filter(([id]) => id < MAX_NODES);
    const evicted = gens.filter(([, gen]) => gen === 0).map(([id]) => id);
    const epochs = entries.slice(gens.length).map(([id, epoch]) => [id - MAX_NODES, epoch]);
    return {
      ...view,
      gen: Object.fromEntries(gens.filter(([, gen]) => gen > 0)),
      ...(evicted.length > 0 && { evicted }),
      ...(epochs.length > 0 && { lastEpoch: Object.fromEntries(epochs) }),
    };
  },
};

function listEntries(table: View['gen'] = {}): [NodeId, number][] {
  return Object.entries(table).map(([id, x]) => [Number(id), x]);
}
