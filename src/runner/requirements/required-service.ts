/** The rule that the planned faults must have hit a serving system. Each check returns an unmet requirement. */
import { count, duration, formatSeconds, plural } from '../../base/format.ts';
import type { Requirement } from './requirement.ts';

/** A time in which the system should have served its clients, and did not. */
export interface Outage {
  readonly fromNs: number;
  readonly lengthMs: number;
  /** The description of the fault with which it began. */
  readonly fault: string | undefined;
}

/** How the execution of a schedule fell short of its plan. */
export interface ScheduleShortfall {
  /** The faults that never started although the schedule relies on them, and those that started after the load had ended. */
  readonly omitted: number;
  readonly idle: number;
  /** What ended the schedule early, if anything did. */
  readonly cause: 'interruption' | 'failure' | 'outage' | 'time' | 'load' | undefined;
  /** The length of an outage that has used up much of the time for the faults. */
  readonly delayMs?: number | undefined;
  /** Why the system could take no further fault, if that is the cause. */
  readonly error?: string | undefined;
}

export const NOT_SERVED = 'No client was served';
const READ_LOGS = "read the nodes' logs, and raise --failover if the system is only slow";

const CAUSES = {
  outage: ['the system did not serve again', READ_LOGS],
  time: ['the time ran out', 'raise --time-limit'],
  load: ['the load had ended', 'raise or omit --ops, or let a custom workload continue'],
} as const;

export function describeOutage({ fromNs, lengthMs, fault }: Outage): string {
  const cause = fault === undefined ? '' : `, after ${fault}`;
  return `${NOT_SERVED} for ${duration(lengthMs)}, beginning ${formatSeconds(fromNs, 1)} into the run${cause}`;
}

/** The system would have failed the final wait for recovery if the run had ended at the start of such an outage. */
export function checkOutage(outage: Outage | undefined): Requirement | undefined {
  if (outage === undefined) return undefined;
  return {
    name: 'a serving system',
    level: 'requested',
    reason: 'not-recovered',
    problem: describeOutage(outage),
    remedy: READ_LOGS,
    detail: { fromNs: outage.fromNs },
  };
}

export function checkSchedule(shortfall: ScheduleShortfall | undefined): Requirement | undefined {
  if (shortfall === undefined) return undefined;
  const { omitted, idle, cause, delayMs, error } = shortfall;
  const unmet = { name: 'the schedule', level: 'default', reason: 'fault-not-applied' } as const;
  if (cause === 'interruption')
    return { ...unmet, problem: 'the run was interrupted', remedy: 'let it finish' };
  if (cause === 'failure')
    return {
      ...unmet,
      level: 'requested',
      problem: 'The run ended at a failure, so the rest of its test is missing',
      remedy: 'repeat it with --known, which continues if the system can be restarted',
    };
  if (error !== undefined) return { ...unmet, problem: error, remedy: READ_LOGS };
  if (delayMs !== undefined && cause !== 'outage')
    return {
      ...unmet,
      problem: `an outage of ${duration(delayMs)} left no time for some of the faults`,
      remedy: READ_LOGS,
    };
  if (cause === undefined || omitted + idle === 0) return undefined;
  const [reason, remedy] = CAUSES[cause];
  const parts = [
    omitted > 0 && `${plural(omitted, 'planned fault')} never started`,
    idle > 0 && `${omitted > 0 ? count(idle) : plural(idle, 'fault')} hit an idle system`,
  ];
  return {
    ...unmet,
    ...(cause === 'outage' && { level: 'requested', reason: 'not-recovered' }),
    problem: `${parts.filter(Boolean).join(' and ')}, because ${reason}`,
    remedy,
  };
}
