/** A client request paired with its completion. */
import type { TestEvent } from '../../maelstrom/history.ts';

export interface Operation {
  readonly invoke: TestEvent;
  /** The completion, or undefined if the request was still pending when the test ended. */
  readonly end: TestEvent | undefined;
}

/** Returns the operations in invocation order. */
export function pairOperations(history: readonly TestEvent[]): Operation[] {
  const ends = new Map(history.map((event) => [event.of, event]));
  return history
    .filter(({ type, process }) => type === 'invoke' && process !== 'nemesis')
    .map((invoke) => ({ invoke, end: ends.get(invoke.index) }));
}
