/** Decides what an unexpected exit means for the verdict. Other code only reports circumstances, and restarts processes. */
import type { NodeName } from '../../base/operation.ts';
import {
  classifyAtWorst,
  classifyExit,
  type ExitStatus,
  namesStorageError,
  SEVERITIES,
  type Severity,
} from './classify-exit.ts';

export type Effect = 'note' | 'weak' | 'unknown' | 'crash';

/** Each row has the effects in the order of `SEVERITIES`. The first row that applies and is not `crash` decides. */
export const EXIT_TABLE = {
  host: ['note', 'note', 'note', 'note', 'note', 'note', 'note'],
  declared: ['note', 'note', 'note', 'note', 'note', 'note', 'note'],
  listed: ['note', 'note', 'note', 'note', 'note', 'weak', 'crash'],
  damage: ['note', 'note', 'note', 'note', 'note', 'weak', 'crash'],
  disk: ['note', 'note', 'note', 'note', 'note', 'weak', 'crash'],
  delay: ['note', 'weak', 'weak', 'weak', 'crash', 'crash', 'crash'],
  dependency: ['note', 'note', 'note', 'weak', 'crash', 'crash', 'crash'],
  membership: ['note', 'note', 'crash', 'weak', 'crash', 'crash', 'crash'],
  restart: ['note', 'note', 'note', 'weak', 'crash', 'crash', 'crash'],
  completion: ['note', 'crash', 'crash', 'crash', 'crash', 'crash', 'crash'],
  spared: ['note', 'note', 'note', 'weak', 'weak', 'weak', 'weak'],
  abort: ['unknown', 'unknown', 'unknown', 'unknown', 'unknown', 'crash', 'crash'],
  port: ['unknown', 'unknown', 'unknown', 'unknown', 'unknown', 'crash', 'crash'],
  clock: ['unknown', 'unknown', 'unknown', 'unknown', 'unknown', 'crash', 'crash'],
  knobs: ['weak', 'weak', 'crash', 'weak', 'crash', 'crash', 'crash'],
} as const satisfies Record<string, readonly Effect[]>;

export type Circumstance = keyof typeof EXIT_TABLE;

/** The circumstances that apply, each with the words that continue "n1 exited". */
export type Circumstances = { readonly [C in Circumstance]?: string | false | undefined };

/** An exit that hermes did not request, with the last lines of the log. */
export interface Exit extends ExitStatus {
  readonly node: NodeName;
  readonly circumstances?: Circumstances;
  /** The name of the host that was lost, if that caused the exit. The node itself did not fail. */
  readonly lost?: string;
  /** If set, the node's command is still running, but its port has been closed for this long. */
  readonly closedMs?: number;
  /** A call that the FUSE mount has rejected with an error that the end of the log names. */
  readonly unsupportedCall?: string;
}

export interface ExcusedExit extends Exit {
  readonly type: 'excused-exit';
  /** The words of the circumstance that has decided. */
  readonly excuse: string;
  readonly effect: Effect;
}

export type ExitEvent = ExcusedExit | (Exit & { readonly type: 'exit' });

/**
 * A note becomes weak unless the circumstance would also excuse the worst that the exit may stand for. The code that handles
 * a storage error may itself be faulty, so such an error excuses only an exception or a fatal exit that names it.
 */
export function getEffect(circumstance: Circumstance, exit: ExitStatus): Effect {
  const lookUp = (severity: Severity): Effect =>
    EXIT_TABLE[circumstance][SEVERITIES.indexOf(severity)] as Effect;
  const effect = lookUp(classifyExit(exit));
  if (effect !== 'note') return effect;
  const worst = classifyAtWorst(exit);
  const needsCause =
    ['damage', 'disk'].includes(circumstance) && ['exception', 'fatal'].includes(worst);
  return lookUp(worst) !== 'note' || (needsCause && !namesStorageError(exit)) ? 'weak' : 'note';
}

/** Adds circumstances to an exit, and returns the event that reports it. */
export function assessExit(exit: Exit, added: Circumstances): ExitEvent {
  const applicable = Object.fromEntries(Object.entries(added).filter(([, text]) => text));
  const circumstances: Circumstances = { ...exit.circumstances, ...applicable };
  for (const row of Object.keys(EXIT_TABLE) as Circumstance[]) {
    const excuse = circumstances[row];
    if (!excuse) continue;
    const effect = getEffect(row, exit);
    if (effect !== 'crash') return { ...exit, circumstances, type: 'excused-exit', excuse, effect };
  }
  return { ...exit, circumstances, type: 'exit' };
}
