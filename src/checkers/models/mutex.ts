/**
 * The sequential specification of a lock, which can be acquired when free and released when held. It does not track the
 * holder.
 */
import type { Model } from '../checker.ts';

/** The state is whether the lock is held. */
export const mutexModel: Model<boolean> = {
  name: 'mutex',
  init: false,
  key: Number,
  step(held, op) {
    if (op.f === 'acquire') return held ? undefined : true;
    if (op.f === 'release') return held ? false : undefined;
    throw new TypeError(`the mutex model does not support the operation "${op.f}"`);
  },
};

/** A lock that its holder may acquire again. An operation's value names its client, and the state counts the holds. */
export const reentrantMutexModel: Model<readonly [holder: string, holds: number]> = {
  name: 'reentrant-mutex',
  init: ['', 0],
  key: (s) => s.join(),
  step([holder, holds], { f, value }) {
    const client = JSON.stringify(value);
    if (holds === 0 ? f !== 'acquire' : client !== holder) return undefined;
    const next = holds + (f === 'acquire' ? 1 : -1);
    return [next === 0 ? '' : client, next];
  },
};
