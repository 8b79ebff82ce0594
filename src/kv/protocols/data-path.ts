/** The interface between a view-based replica and the protocol that replicates its keys. */
import type { Reader, Writer } from '../../base/bytes.ts';
import type { Command, NodeRef } from '../../base/operation.ts';
import type { DataLog } from './data-log.ts';
import type { DataPath, ViewPosition } from './in-view.ts';
import type { Config, Ghost, Input, Invariant, InvariantTriggers, TimerId } from './machine.ts';
import type { View } from './membership.ts';
import type { DataStorage } from './recovery.ts';
import type { MachineStatus } from './status.ts';
import type { DataTransfer } from './transfer/rules.ts';

export type Tagged = { readonly kind: string };

/**
 * @typeParam C The state of the data path.
 * @typeParam M Its messages.
 * @typeParam G Its ghost state.
 */
export interface DataPathDefinition<C extends DataPath, M extends Tagged, G> {
  /** Creates a node that has no keys and is not in a view. */
  create(config: Config, incarnation: number): C;
  /**
   * An optional hook that runs at boot, before the membership service starts. `former` is the previous incarnation's
   * state if the process was not restarted.
   */
  begin?(core: C, former: C | undefined): void;
  handles(message: Tagged): message is M;
  request(
    core: C,
    id: number,
    command: Command,
    deadlineUs: number,
    pipeline?: readonly Command[],
  ): void;
  message(core: C, from: NodeRef, message: M): void;
  timer(core: C, timer: TimerId): void;
  gone(core: C, id: number): void;
  /**
   * Completes deferred work, such as serving unblocked requests. It runs at the end of every step, including membership
   * steps.
   */
  settle(core: C, input?: Input<unknown, unknown>): void;
  getPosition(core: C): ViewPosition;
  /** Installs a newer view that includes this node. */
  install(core: C, view: View): void;
  /** Fails all pending requests and discards the data in memory after this node has been removed. */
  stop(core: C): void;
  /** Reports whether the node may serve requests. */
  serves(core: C, nowUs: number): boolean;
  /** Present if the data path can free its deleted keys by sweeps. See `SweepPort`. */
  readonly sweeps?: {
    isEnabled(core: C): boolean;
    isDue(core: C, ageUs: number): boolean;
    hold(core: C): void;
    /** Returns true after the step in which the node has drained. */
    checkDrained(core: C): boolean;
  };
  readonly storage: DataStorage<C>;
  readonly transfer: DataTransfer<C>;
  status(core: C): Pick<MachineStatus, 'role' | 'keys' | 'counters'> & Partial<MachineStatus>;
  save(core: C, w: Writer): void;
  load(r: Reader, config: Config, log: DataLog): C;
  readonly ghost: Ghost<G>;
  readonly invariants: Readonly<Record<string, Invariant<{ readonly core: C }, Tagged, G>>>;
  readonly concerns?: InvariantTriggers;
}
