/**
 * Defines how a history records a test suite: the commands that ran in the services, and the assertions that their
 * programs reported. All are observer events, so the checkers of a workload that runs beside the suite never see them.
 */
import type { History } from '../../history/event.ts';
import type { Unknown } from '../verdict.ts';

/** The name of the checker, of the workload that consists of commands, and of the header's field. */
export const SUITE = 'suite';

/** `commands` is a suite on its own, `combined` one beside hermes' clients, and `assertions` runs no command. */
export type SuiteMode = 'commands' | 'combined' | 'assertions';

/** The prefixes of the commands' names. */
export const COMMAND_KINDS = [
  'first',
  'parallel_driver',
  'serial_driver',
  'singleton_driver',
  'anytime',
  'eventually',
  'finally',
] as const;
export type CommandKind = (typeof COMMAND_KINDS)[number];

export interface ReportedAssertion {
  readonly kind: 'always' | 'sometimes' | 'reachable' | 'unreachable';
  readonly message: string;
  /** An assertion is `unreached` if it is only declared, or is a `sometimes` condition that was false. */
  readonly outcome: 'held' | 'violated' | 'unreached';
  readonly service: string;
  readonly location?: string;
  /** The details as JSON text, which may be truncated. */
  readonly details?: string;
}

export interface CommandResult {
  /** A command is `interrupted` if it did not succeed after hermes had paused or killed it. */
  readonly outcome: 'ok' | 'failed' | 'interrupted' | 'unstarted';
  readonly error?: string;
  /** The last lines of its output, if it failed. */
  readonly output?: readonly string[];
}

export interface FinishedCommand extends CommandResult {
  readonly name: string;
  readonly kind: CommandKind;
  readonly service: string;
  readonly startNs: number;
}

export type Doubt = Pick<Unknown, 'reason' | 'why'>;

/** The value of each event, by its `f`. */
export interface SuiteEvents {
  readonly template: { readonly name: string; readonly commands: readonly string[] };
  readonly assert: ReportedAssertion;
  readonly command: FinishedCommand;
  /** Something that prevents a pass. */
  readonly doubt: Doubt;
  /** Something that makes a pass weak evidence. */
  readonly weakness: { readonly why: string };
  /** This follows the last message. `activeNs` is when a program last reported an assertion or an event before the ending. */
  readonly end: { readonly activeNs: number };
}

/** An event that preceded the start of the run has the time 0. */
export type Timed<F extends keyof SuiteEvents> = SuiteEvents[F] & { readonly timeNs: number };

export function listSuiteEvents<F extends keyof SuiteEvents>(history: History, f: F): Timed<F>[] {
  return (history.observer ?? [])
    .filter((event) => event.f === f)
    .map(({ value, time }) => ({ timeNs: time, ...(value as SuiteEvents[F]) }));
}

/** Returns whether commands of this kind run while faults are injected. */
export function runsUnderFaults(kind: CommandKind): boolean {
  return kind === 'anytime' || kind.endsWith('_driver');
}

export function parseCommandKind(name: string): CommandKind | undefined {
  return COMMAND_KINDS.find((kind) => name.startsWith(`${kind}_`));
}
