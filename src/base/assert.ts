/** Signals a bug in hermes. It must never be caught in order to continue. */
export class BrokenInvariant extends Error {
  override name = 'BrokenInvariant';
}

/** Throws `BrokenInvariant` unless `condition` holds. `message` states the invariant. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new BrokenInvariant(message);
}
