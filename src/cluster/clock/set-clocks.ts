/**
 * Sets the clock errors of a node's processes on x86-64 Linux. Programs read the time through the vDSO, a library that
 * the kernel maps into every process. Each process gets a private, modified copy, so the host's clock is not affected.
 * A forked child inherits the errors, and exec discards them.
 */
import type { ClockErrors } from './clock-errors.ts';
import { installStubs, type NodeProcesses } from './install-stubs.ts';
import { ProcessClock } from './process-clock.ts';

/** The limit applies to a node that starts programs continuously, whose newest process always lacks the errors. */
const MAX_INSTALLATIONS = 3;

/**
 * Replaces the errors, and returns the largest errors that any process has read since the previous call. A first call
 * therefore returns zeros. `wallMovedMs` is relative to the true time, and `clockMovedUs` to the monotonic clock before
 * its last change. Repeating a call with the same errors only measures and covers new processes.
 */
export async function setClocks(
  processes: NodeProcesses,
  errors: ClockErrors,
): Promise<{ wallMovedMs: number; clockMovedUs: number }> {
  const measurements = processes
    .list()
    .flatMap((pid) => ProcessClock.with(pid, (clock) => clock.takeMeasurement()) ?? []);
  // The processes are listed again after every change, because one may have forked before it was updated.
  for (let installations = 0; ;) {
    const pids = processes.list();
    const outcomes = pids.map((pid) => ProcessClock.with(pid, (clock) => update(clock, errors)));
    if (outcomes.includes('updated')) continue;
    if (!outcomes.includes('no-stub') || installations++ === MAX_INSTALLATIONS) break;
    await installStubs(pids, processes);
  }
  return {
    wallMovedMs: Math.round(Math.max(0, ...measurements.map(({ wallNs }) => wallNs)) / 1e6),
    clockMovedUs: Math.round(Math.max(0, ...measurements.map((each) => each.monotonicNs)) / 1e3),
  };
}

function update(clock: ProcessClock, errors: ClockErrors): 'unchanged' | 'updated' | 'no-stub' {
  if (clock.has(errors)) return 'unchanged';
  if (!clock.installed) return 'no-stub';
  clock.update(errors);
  // What the process read under the old errors must not count towards the new ones.
  clock.takeMeasurement();
  return 'updated';
}
