/** What nodes say to their leader for their clients, in words and in bytes. */
import { BOOL, type Form, UINT, list, oneOf } from '../../codec/forms.ts';
import { nodeName } from '../../../base/node-name.ts';
import type { Command, NodeId } from '../../../base/operation.ts';
import { showValue } from '../script/operation-words.ts';
import { type WishNumber, IDS } from './members.ts';
import { type Write, WRITE } from './store.ts';

/** Updates that clients asked this node for; `again`: the leader may have them. */
export interface Forward {
  readonly kind: 'FORWARD';
  readonly again: boolean;
  readonly writes: readonly Write[];
}
/** Up to where must I be to answer these reads? They are those of one life. */
export interface Read {
  readonly kind: 'READ';
  readonly life: number;
  readonly id: number;
}
export interface ReadAt {
  readonly kind: 'READAT';
  readonly life: number;
  readonly id: number;
  readonly index: number;
}
/** What a node wants to be, or who all members shall be (`ids`). */
export type Wish = WishNumber & {
  readonly kind: 'WISH';
  readonly f: 'join' | 'leave' | 'lead' | 'members';
  readonly ids: readonly NodeId[];
};
/**
 * That wish has come true, by the change of members at `index`. Number 0: the node is no member any more since then,
 * though it did not ask for that.
 */
export interface Granted {
  readonly kind: 'GRANTED';
  readonly life: number;
  readonly number: number;
  readonly index: number;
}
export type ClientMessage = Forward | Read | ReadAt | Wish | Granted;

/** Updates in one message. */
const MOST = 100_000;

const READ: Form<Read> = {
  write(w, { life, id }) {
    w.uint(life);
    w.uint(id);
  },
  read: (r) => ({ kind: 'READ', life: r.uint(), id: r.uint() }),
};

const READAT: Form<ReadAt> = {
  write(w, { life, id, index }) {
    w.uint(life);
    w.uint(id);
    w.uint(index);
  },
  read: (r) => ({ kind: 'READAT', life: r.uint(), id: r.uint(), index: r.uint() }),
};

/** Their binary forms, in two parts: in one protocol another message stands between them. */
export const REQUEST_FORMS = {
  FORWARD: { again: BOOL, writes: list(WRITE, MOST) },
  READ,
  READAT,
};
export const WISH_FORMS = {
  WISH: {
    f: oneOf('join', 'leave', 'lead', 'members'),
    ids: IDS,
    who: UINT,
    life: UINT,
    number: UINT,
  },
  GRANTED: { life: UINT, number: UINT, index: UINT },
};

export function isClientMessage(m: { readonly kind: string }): m is ClientMessage {
  return m.kind in REQUEST_FORMS || m.kind in WISH_FORMS;
}

export function showClientMessage(m: ClientMessage): string {
  if (m.kind === 'FORWARD')
    return `FORWARD ${m.writes.map(({ command }) => showCommand(command)).join(', ')}`;
  if (m.kind === 'WISH')
    return `WISH ${nodeName(m.who)} ${[m.f, ...m.ids.map(nodeName)].join(' ')}`;
  return m.kind === 'READAT' ? `READAT ${m.index}` : m.kind;
}

/** `set k "a"`, as in scripts. */
export function showCommand(command: Command): string {
  const values = [
    ...('expected' in command ? [showValue(command.expected)] : []),
    ...('value' in command ? [showValue(command.value)] : []),
    ...('delta' in command ? [String(command.delta)] : []),
  ];
  return [command.f, command.key, ...values].join(' ');
}
