/** Checks linearizability online, one key at a time. */
import type { Value } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { KeyName, RecordedCall } from '../calls.ts';
import type { ObjectKind } from '../models/models.ts';
import type { FoundViolation, Follows, Left } from './follows.ts';
import { FollowKey } from './follow-key.ts';
import { SettledEvents } from './settled-events.ts';

/** The number of events between cleanups, which suspend idle keys and trim the buffered events. */
const TIDY_EVERY = 4096;
/** The maximum number of events buffered for fallbacks across all keys. */
const KEPT_MAX = 8192;

interface Key {
  readonly name: KeyName;
  readonly following: FollowKey;
  readonly settled: SettledEvents;
}

export class FollowKeys implements Follows {
  readonly #kind: ObjectKind;
  readonly #initial: Value;
  readonly #keys = new Map<KeyName, Key>();
  readonly #open = new Map<number | string, { readonly key: Key; readonly call: RecordedCall }>();
  /** The keys that still buffer events, in order of first appearance. */
  #keeping: FollowKey[] = [];
  /** The keys with events since the last cleanup, and those with events in the period before. */
  #busy = new Set<Key>();
  #before = new Set<Key>();
  #events = 0;
  readonly left: Left[] = [];
  violation: FoundViolation | undefined;

  constructor(kind: ObjectKind, initial: Value) {
    this.#kind = kind;
    this.#initial = initial;
  }

  get waiting(): number {
    let waiting = 0;
    for (const { settled } of this.#keys.values()) waiting += settled.waiting;
    return waiting;
  }

  take(event: HistoryEvent): void {
    if (++this.#events % TIDY_EVERY === 0) this.#tidy();
    if (event.type === 'invoke') {
      const key = this.#key(event.key);
      this.#open.set(event.process, { key, call: key.settled.invoke(event) });
      return;
    }
    const running = this.#open.get(event.process);
    if (running === undefined) return;
    this.#open.delete(event.process);
    this.#look(running.key, () => running.key.settled.complete(running.call, event));
  }

  finish(): void {
    for (const key of this.#keys.values()) this.#look(key, () => key.settled.finish());
  }

  #tidy(): void {
    this.#keeping = this.#keeping.filter(({ keeps }) => keeps > 0);
    let kept = this.#keeping.reduce((sum, { keeps }) => sum + keeps, 0);
    for (const oldest of this.#keeping) {
      if (kept <= KEPT_MAX) break;
      kept -= oldest.keeps;
      oldest.forget();
    }
    for (const key of this.#before) if (!this.#busy.has(key)) key.following.rest();
    this.#before = this.#busy;
    this.#busy = new Set();
  }

  #key(name: KeyName): Key {
    const key = within(this.#keys, name, () => {
      const following = new FollowKey(this.#kind, this.#initial);
      this.#keeping.push(following);
      return { name, following, settled: new SettledEvents(following) };
    });
    this.#busy.add(key);
    return key;
  }

  #look({ name, following }: Key, step: () => void): void {
    if (following.over) return step();
    step();
    const { left, culprit } = following;
    if (left !== undefined) this.left.push({ what: 'key', why: left });
    if (culprit !== undefined) this.violation ??= { key: name, invoke: culprit.invoke };
  }
}
