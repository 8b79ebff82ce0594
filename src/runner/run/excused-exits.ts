/** Describes the exits that did not count as crashes. */
import type { NodeName } from '../../base/operation.ts';
import { truncate } from '../../base/truncate.ts';
import { findError, formatStatus } from '../../cluster/exits/classify-exit.ts';
import type { ExcusedExit } from '../../cluster/exits/judge-exit.ts';
import type { RunEvents } from './run-facts.ts';
import type { TimedExit } from './run-record.ts';

export interface LostHost {
  readonly host: string;
  readonly nodes: readonly NodeName[];
  /** The time at which the host became unreachable, relative to the start of the run. */
  readonly timeNs: number;
  /** The error message from ssh. */
  readonly why: string;
}

const MAX_ERROR_LENGTH = 200;
const REMEDY = 'fix the error, or list it in "mayExit" if the exit is by design';

/** Returns one note for the exits of each node in the same circumstances. */
export function describeExits(exits: readonly ExcusedExit[]): string[] {
  return selectFirst(exits, describeExcuse).map((exit) => {
    const error = exit.code === 0 ? undefined : findError(exit.log);
    return `${describeExcuse(exit)} (${formatStatus(exit)}${quote(error)})`;
  });
}

/** Returns the first exit of each node that makes a pass weak. */
export function listWeakExits({ excusedExits = [] }: RunEvents): string[] {
  const weak = excusedExits.filter(({ effect }) => effect === 'weak');
  return selectFirst(weak, ({ node }) => node).map((exit) => {
    const error = findError(exit.log) ?? exit.log.findLast((line) => line.trim() !== '');
    return `${describeExcuse(exit)}${quote(error)} (${REMEDY})`;
  });
}

export function listLostHosts(exits: readonly TimedExit[]): LostHost[] {
  const lostExits = exits.filter(({ lost }) => lost !== undefined);
  return Array.from(Map.groupBy(lostExits, ({ lost }) => lost).values(), (same) => {
    const { lost: host = '', timeNs, log } = same[0] as TimedExit;
    return { host, nodes: same.map(({ node }) => node), timeNs, why: log.at(-1) ?? '' };
  });
}

function selectFirst<T>(items: readonly T[], getKey: (item: T) => string): T[] {
  return Array.from(Map.groupBy(items, getKey).values(), ([first]) => first as T);
}

function describeExcuse({ node, excuse }: ExcusedExit): string {
  return `${node} exited ${excuse}`;
}

function quote(line: string | undefined): string {
  return line === undefined ? '' : `: "${truncate(line, MAX_ERROR_LENGTH)}"`;
}
