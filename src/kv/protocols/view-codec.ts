/** Views and refs in binary form: for messages, log records and saved states. */
import { type Form, UINT, list, struct } from '../codec/forms.ts';
import { readList, writeList } from '../codec/compound.ts';
import { MAX_NODES } from '../../base/node-name.ts';
import type { NodeId, NodeRef } from '../../base/operation.ts';
import type { View } from './membership.ts';

/** Ids that no cluster has make the reader fail. */
export const ID: Form<NodeId> = {
  write: (w, id) => w.uint(id),
  read(r) {
    const id = r.uint();
    if (id >= MAX_NODES) r.failed = true;
    return id;
  },
};

export const REF = struct<NodeRef>({ id: ID, inc: UINT });

/** Numbers by id. Objects have such keys in ascending order, however they were made. */
const TABLE: Form<Readonly<Record<NodeId, number>>> = {
  write(w, table) {
    writeList(w, Object.entries(table), (_, [id, x]) => {
      w.uint(Number(id));
      w.uint(x);
    });
  },
  read: (r) => Object.fromEntries(readList(r, () => [r.uint(), r.uint()] as const, MAX_NODES)),
};

/** Longer lists than a cluster has nodes make the reader fail. */
export const VIEW = struct<View>({
  epoch: UINT,
  full: list(REF, MAX_NODES),
  shadow: list(REF, MAX_NODES),
  gen: TABLE,
  maxInc: TABLE,
});
