/** The properties that `--checker` accepts by name. */
import { availability } from './availability.ts';
import { bank } from './bank.ts';
import { counter } from './counter.ts';
import { echo } from './echo.ts';
import { invariants } from './invariants.ts';
import { kafka } from './kafka.ts';
import { longFork } from './long-fork.ts';
import { monotonic } from './monotonic.ts';
import { pnCounter } from './pn-counter.ts';
import type { Property } from './property.ts';
import { sessionProperties } from './session-guarantees.ts';
import { setProperty } from './set.ts';
import { listAfterWrite, setFull, setFullLinearizable } from './set-full.ts';
import { stats } from './stats.ts';
import { totalQueue } from './total-queue.ts';
import { uniqueIds } from './unique-ids.ts';
import { watch } from './watch.ts';
import { watchLog } from './watch-log.ts';

export const PROPERTIES: readonly Property[] = [
  setProperty,
  setFull,
  setFullLinearizable,
  listAfterWrite,
  counter,
  pnCounter,
  totalQueue,
  uniqueIds,
  echo,
  bank,
  longFork,
  monotonic,
  watch,
  watchLog,
  kafka,
  ...sessionProperties,
  invariants,
  stats,
  availability,
];

export function findProperty(name: string): Property | undefined {
  return PROPERTIES.find((property) => property.name === name);
}
