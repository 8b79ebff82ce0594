/** The messages of CRAQ, with their text and binary formats. Each message is valid in one epoch only. */
import { readCommand, readResult, writeCommand, writeResult } from '../../codec/command-codec.ts';
import { BOOL, type Form, LATIN1, UINT, list, nullable, struct } from '../../codec/forms.ts';
import type { Key, Result } from '../../../base/operation.ts';
import type { Part } from '../copying.ts';
import type { Writing } from '../evaluate.ts';
import { RESULT, VALUE, messagesOf } from '../message-codec.ts';
import { showResult, showValue } from '../script/operation-words.ts';
import { ID } from '../view-codec.ts';
import { type Held, type Update, VERSIONED, type Version, printVersion } from './version.ts';

interface OfEpoch {
  readonly epoch: number;
}

/** Asks the head to execute the sender's `nth` update. The sender no longer waits for updates below `floor`. */
export interface Forward extends OfEpoch {
  readonly kind: 'FORWARD';
  readonly nth: number;
  readonly floor: number;
  readonly command: Writing;
}
/** The head's response to an update that wrote nothing. */
export interface Told extends OfEpoch {
  readonly kind: 'TOLD';
  readonly nth: number;
  readonly result: Result;
}
/** Propagates a new version down the chain. */
export interface Put extends OfEpoch, Update {
  readonly kind: 'PUT';
  readonly key: Key;
}
/** Acknowledges up the chain that all of the sender's successors have this version. */
export interface Clean extends OfEpoch {
  readonly kind: 'CLEAN';
  readonly key: Key;
  readonly version: Version;
}
/** A version query, which asks the tail for the committed version of a key. */
export interface Ask extends OfEpoch {
  readonly kind: 'ASK';
  readonly key: Key;
  readonly id: number;
}
export interface Is extends OfEpoch {
  readonly kind: 'IS';
  readonly key: Key;
  readonly id: number;
  readonly version: Version;
}
/** Asks the tail for the keys that follow `cursor`. */
export interface CopyRequest extends OfEpoch {
  readonly kind: 'COPY_REQ';
  readonly cursor: Key | null;
}
export interface Copied extends Held {
  readonly key: Key;
}
export type Copy = OfEpoch & Part<Copied> & { readonly kind: 'COPY' };

export type CraqMessage = Forward | Told | Put | Clean | Ask | Is | CopyRequest | Copy;

export function showCraqMessage(m: CraqMessage): string {
  const epoch = m.epoch > 1 ? ` epoch ${m.epoch}` : '';
  return `${m.kind}${words(m)}${epoch}`;
}

function words(m: CraqMessage): string {
  switch (m.kind) {
    case 'FORWARD':
      return ` #${m.nth} ${m.command.f} ${m.command.key}`;
    case 'TOLD':
      return ` #${m.nth} ${showResult(m.result)}`;
    case 'PUT':
      return ` ${m.key} ${printVersion(m.version)} =${showValue(m.value)}`;
    case 'CLEAN':
    case 'IS':
      return ` ${m.key} ${printVersion(m.version)}`;
    case 'ASK':
      return ` ${m.key}`;
    case 'COPY_REQ':
      return m.cursor === null ? '' : ` after ${m.cursor}`;
    case 'COPY':
      return ` ${m.items.map(({ key, version }) => `${key} ${printVersion(version)}`).join(', ')}${m.done ? ' done' : ''}`;
  }
}

const CURSOR = nullable(LATIN1);
const HELD = { key: LATIN1, version: VERSIONED, value: VALUE };

const PUT: Form<Put> = {
  write(w, { epoch, key, version, value, by, result }) {
    w.uint(epoch);
    w.latin1(key);
    VERSIONED.write(w, version);
    w.maybeBytes(value);
    w.uint(by.id);
    w.uint(by.inc);
    w.uint(by.nth);
    w.uint(by.floor);
    writeResult(w, result);
  },
  read: (r) => ({
    kind: 'PUT',
    epoch: r.uint(),
    key: r.latin1(),
    version: VERSIONED.read(r),
    value: r.maybeKept(),
    by: { id: ID.read(r), inc: r.uint(), nth: r.uint(), floor: r.uint() },
    result: readResult(r),
  }),
};

const CLEAN: Form<Clean> = {
  write(w, { epoch, key, version }) {
    w.uint(epoch);
    w.latin1(key);
    VERSIONED.write(w, version);
  },
  read: (r) => ({ kind: 'CLEAN', epoch: r.uint(), key: r.latin1(), version: VERSIONED.read(r) }),
};

const FORWARD: Form<Forward> = {
  write(w, { epoch, nth, floor, command }) {
    w.uint(epoch);
    w.uint(nth);
    w.uint(floor);
    writeCommand(w, command);
  },
  read(r) {
    const [epoch, nth, floor, command] = [r.uint(), r.uint(), r.uint(), readCommand(r)];
    if (command.f === 'get') r.failed = true;
    return { kind: 'FORWARD', epoch, nth, floor, command: command as Writing };
  },
};

export const craqMessages = messagesOf<CraqMessage>({
  FORWARD,
  TOLD: { epoch: UINT, nth: UINT, result: RESULT },
  PUT,
  CLEAN,
  ASK: { epoch: UINT, key: LATIN1, id: UINT },
  IS: { epoch: UINT, key: LATIN1, id: UINT, version: VERSIONED },
  COPY_REQ: { epoch: UINT, cursor: CURSOR },
  COPY: {
    epoch: UINT,
    cursor: CURSOR,
    items: list(struct<Copied>(HELD)),
    next: CURSOR,
    done: BOOL,
    of: UINT,
  },
});
