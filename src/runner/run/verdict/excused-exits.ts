/** Describes the exits that did not count as crashes. */
import type { NodeName } from '../../../base/operation.ts';
import {
  classifyExit,
  findError,
  formatStatus,
  quoteError,
} from '../../../cluster/exits/classify-exit.ts';
import { type ExcusedExit, getEffect } from '../../../cluster/exits/assess-exit.ts';
import type { TimedExit } from '../run-record.ts';

export interface LostHost {
  readonly host: string;
  readonly nodes: readonly NodeName[];
  /** The time at which the host became unreachable, relative to the start of the run. */
  readonly timeNs: number;
  /** The error message from ssh. */
  readonly why: string;
}

/** The exits of one node that had the same circumstance, status and effect. `text` quotes the error of the first. */
export interface ExitGroup {
  readonly text: string;
  readonly count: number;
  /** Whether they make a pass weak. */
  readonly weak: boolean;
  /** Whether they may be bugs, and so would stay weak if `mayExit` listed their service or their code. */
  readonly mayBeBug?: true;
}

const MAX_WEAK_EXITS = 3;

export function groupExits(exits: readonly ExcusedExit[] = []): ExitGroup[] {
  const groups = Map.groupBy(exits, (exit) => `${exit.effect} ${describeExit(exit)}`);
  return Array.from(groups.values(), (same) => {
    const exit = same[0] as ExcusedExit;
    return {
      text: describeExit(exit) + (isRoutine(exit) ? '' : quoteError(exit)),
      count: same.length,
      weak: exit.effect === 'weak',
      ...(exit.effect === 'weak' && getEffect('listed', exit) !== 'note' && { mayBeBug: true }),
    };
  });
}

/** Adds up the groups of several runs, whose errors may differ in details such as times and ports. */
export function addExitGroups(
  a: readonly ExitGroup[] = [],
  b: readonly ExitGroup[] = [],
): ExitGroup[] {
  const groups = Map.groupBy([...a, ...b], ({ text, weak }) => `${weak} ${text.split(': "')[0]}`);
  return Array.from(groups.values(), (same) =>
    same.reduce((sum, { count }) => ({ ...sum, count: sum.count + count })),
  );
}

export function formatExitGroup({ text, count }: ExitGroup): string {
  return count === 1 ? text : `${count} × ${text}`;
}

/** Returns why the exits make a pass weak, if they do. */
export function explainWeakExits(groups: readonly ExitGroup[] = []): string | undefined {
  const shown = groups.filter(({ weak }) => weak).slice(0, MAX_WEAK_EXITS);
  if (shown.length === 0) return undefined;
  const remedy = shown.every(({ mayBeBug }) => mayBeBug)
    ? 'exit with a code and without a stack trace'
    : 'list it in "mayExit"';
  const texts = shown.map(({ text }) => text).join(', and ');
  return `${texts} (fix the error, or ${remedy} if the exit is by design)`;
}

export function listLostHosts(exits: readonly TimedExit[]): LostHost[] {
  const lostExits = exits.filter(({ lost }) => lost !== undefined);
  return Array.from(Map.groupBy(lostExits, ({ lost }) => lost).values(), (same) => {
    const { lost: host = '', timeNs, log } = same[0] as TimedExit;
    return { host, nodes: same.map(({ node }) => node), timeNs, why: log.at(-1) ?? '' };
  });
}

function describeExit(exit: ExcusedExit): string {
  const status = exit.closedMs === undefined ? formatStatus(exit) : 'its port stayed closed';
  return `${exit.node} exited ${exit.excuse} (${status})`;
}

/** The log does not explain a SIGKILL that a fault caused, nor the ordinary exit that follows every removal. */
function isRoutine(exit: ExcusedExit): boolean {
  const isOrdinary = classifyExit(exit) === 'error' && findError(exit.log) === undefined;
  return exit.effect === 'note' && (exit.signal === 'SIGKILL' || isOrdinary);
}
