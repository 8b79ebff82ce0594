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

const VIEW_FIELDS = struct<Omit<View, 'evicted'>>({
  epoch: UINT,
  full: list(REF, MAX_NODES),
  shadow: list(REF, MAX_NODES),
  gen: TABLE,
  maxInc: TABLE,
});

/**
 * Encodes a view. Reading fails if it lists more nodes than a cluster can have. An evicted id is encoded as a
 * non-member with generation 0.
 */
export const VIEW: Codec<View> = {
  write(w, view) {
    const marks = Object.fromEntries((view.evicted ?? []).map((id) => [id, 0]));
    VIEW_FIELDS.write(w, { ...view, gen: { ...view.gen, ...marks } });
  },
  read(r) {
    const view = VIEW_FIELDS.read(r);
    const entries = Object.entries(view.gen);
    const evicted = entries.filter(([, gen]) => gen === 0).map(([id]) => Number(id));
    if (evicted.length === 0) return view;
    return { ...view, gen: Object.fromEntries(entries.filter(([, gen]) => gen > 0)), evicted };
  },
};
