/** Sends single operations that are not part of the workload, such as the client check before a run and the final write. */
import type { NodeName, Op, Outcome } from '../../base/operation.ts';
import { NOT_CONNECTED } from '../../base/outcomes.ts';
import type { System } from '../../cluster/system.ts';
import type { HistoryEvent } from '../../history/event.ts';

export type Sender = Pick<System, 'nowNs' | 'at' | 'session'>;

/** Workloads never use a key at or above this number, which still fits in a 32-bit column. */
export const FIRST_FRESH_KEY = 1_000_000_000;
/** The first key of each range that hermes writes by itself. The initial check has the keys below them. */
export const RESERVED_KEYS = {
  trialRestart: FIRST_FRESH_KEY + 500_000,
  largeValues: FIRST_FRESH_KEY + 900_000,
  finalWrite: FIRST_FRESH_KEY + 1_000_000,
  markers: FIRST_FRESH_KEY + 2_000_000,
} as const;

/** The processes that write large values, and the integers of those, start far above the workload's. */
export const FIRST_LARGE_VALUE_ID = 1_000_000_000;

export function isLargeValueKey(key: HistoryEvent['key']): boolean {
  const { largeValues, finalWrite } = RESERVED_KEYS;
  return typeof key === 'number' && key >= largeValues && key < finalWrite;
}

/** Leaves out the large values of episodes, which are checked but show nothing about the workload's progress. */
export function listWorkloadEvents(events: readonly HistoryEvent[]): HistoryEvent[] {
  return events.filter(({ key }) => !isLargeValueKey(key));
}

/** How long a session may retry its login. The first attempt always gets its whole time. */
const RETRY_LOGIN_NS = 2e9;

/**
 * Runs `work` with a new session on the node and closes the session afterwards. If the session does not connect in
 * time, every operation fails with `not connected`.
 */
export async function withSession<T>(
  system: Sender,
  node: NodeName,
  work: (send: (op: Op) => Promise<Outcome>) => Promise<T>,
): Promise<T> {
  const session = system.session(node);
  try {
    const connected = await new Promise<boolean>((resolve) => {
      const failed = new Promise<void>((fail) =>
        session.onLoginFailure === undefined ? fail() : session.onLoginFailure(fail),
      );
      const giveUp = (): void => void failed.then(() => resolve(false));
      const cancel = system.at(system.nowNs() + RETRY_LOGIN_NS, giveUp);
      session.onUp(() => {
        cancel();
        resolve(true);
      });
    });
    return await work((op) =>
      connected
        ? new Promise((resolve) => session.submit(op, resolve))
        : Promise.resolve(NOT_CONNECTED),
    );
  } finally {
    session.close();
  }
}

export function sleep(system: Pick<System, 'nowNs' | 'at'>, ns: number): Promise<void> {
  return new Promise((resolve) => system.at(system.nowNs() + ns, resolve));
}
