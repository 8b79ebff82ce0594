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
