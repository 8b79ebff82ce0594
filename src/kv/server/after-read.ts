/**
 * Calls a function once all sockets have been read: in the check phase of the event loop, which follows the reading of
 * sockets. If the process was stopped in between (SIGSTOP, a suspended machine), more has arrived since, so the sockets
 * are read once more before any clock is looked at.
 */
const STALL_MS = 20;

export function afterRead(run: () => void, nowMs: () => number = () => performance.now()): void {
  const askedMs = nowMs();
  setImmediate(() => {
    if (nowMs() - askedMs > STALL_MS) setImmediate(run);
    else run();
  });
}
