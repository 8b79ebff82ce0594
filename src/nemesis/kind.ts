/** The definition of a kind of fault. It holds all that the schedules, the runner and the reports know about the kind. */
import type { NodeName } from '../base/operation.ts';
import type { ProgramEffect } from './program-effects.ts';
import type { Effect, PacketEffect } from './link-effects.ts';
import type { ActiveFault, FaultCoordinator, FaultSite } from './fault-site.ts';
import type { Selector, Params, FaultFields } from './selection.ts';
import type { Work } from './work.ts';

export interface FaultKindSpec {
  /** The kind's shapes by name, in a fixed order. */
  readonly shapes: Readonly<Record<string, FaultShapeSpec>>;
  /** The capability that the cluster must have. */
  readonly needs: Requirement;
  /** Returns what the affected nodes may lose under a shape. */
  readonly costs: (shape: string) => Cost;
  /** The counters that prove an effect, each with its threshold. */
  readonly proof: Readonly<Record<string, number>>;
  /** Injects the fault and sets `undo` on it to the function that heals it. Throws if injection fails. */
  readonly begin: (
    active: ActiveFault,
    site: FaultSite,
    coordinator: FaultCoordinator,
  ) => Work<void>;
  /** The fault's effect on a link, if it has one. */
  readonly onLink?: OnLink;
  /** Describes the protocol assumption that a fault violates, if any. */
  readonly violates?: (fault: FaultFields) => string | undefined;
  /** If set, the kind of fault is used only when `--nemesis` names it, and not by `all` or `swarm`. */
  readonly onlyByName?: true;
  /** If set, the fault uses random numbers while it is active, from the seed in its parameters. */
  readonly usesRandomness?: true;
  /** If set, the affected nodes do not serve clients during the fault. */
  readonly silences?: true;
  /** If set, the kind can happen to any system, so a run in which it never took effect lists it as not tested. */
  readonly common?: true;
  /** If set, every shape restarts the affected nodes. */
  readonly restarts?: true;
  /** If set, a container that has no writable volume loses its data. */
  readonly needsVolume?: true;
  /** The state of the affected nodes, if an update that succeeds while all nodes are in it proves the fault ineffective. */
  readonly haltedState?: 'down' | 'paused';
  /**
   * How the fault affects a leader, if a run with it is expected to test a failover. A `stall` leaves the leader running
   * while its leases and timeouts expire, and a `crash` ends its process.
   */
  readonly leaderOutage?: 'stall' | 'crash';
  /** Returns whether a shape still affects the cluster after it is healed, so that a later run must not reuse the cluster. */
  readonly outlastsRun?: (shape: string) => boolean;
  /** Returns the access to the nodes' data directories that the cluster must be started with, if any. */
  readonly diskAccess?: (external: boolean) => DiskAccess | undefined;
  /** If set, a user's nemesis must name one of `shapes`. Otherwise the shape is only a label for the nodes and links. */
  readonly requiresShape?: true;
  /** How often episodes draw the kind, relative to the others. Most published failures need a partition or a crash. */
  readonly weight: number;
  /** Returns whether a shape loses all data that is not on disk. */
  readonly needsDurability?: (shape: string, external: boolean) => boolean;
  /** Returns the reason why a run uses a shape on this system only if the user names it, if there is one. */
  readonly explainExclusion?: (target: TargetTraits, shape: string) => string | undefined;
  /** Returns a limitation of the runs that inject the kind into this system, if there is one. */
  readonly warning?: (target: TargetTraits) => string | undefined;
  /** Another kind with the same consequences for the system, whose caveats in a mode also apply to this one. */
  readonly sharesCaveatsWith?: string;
  /** The word with which the label of a test suite's service excludes it from the kind. The default is `network`. */
  readonly exclusionWord?: string;
  /** If set, the run injects no further fault after one of this kind has failed. */
  readonly endsRunOnError?: true;
  /** The colour of the kind in charts. The default is grey. */
  readonly colors?: readonly [light: string, dark: string];
}

export interface FaultShapeSpec {
  readonly draw: Selector;
  /** Replaces `draw` for a third-party system, into which hermes injects the fault from outside. */
  readonly drawExternal?: Selector;
  /** The shape's effect inside a process, if it has one. */
  readonly inside?: (params: Params) => ProgramEffect;
  /** If set, a manual fault has the shape only if the user names it. */
  readonly onlyByName?: true;
  /** If set, the shape may have no effect, because it needs traffic or a view change. */
  readonly mayBeIneffective?: true;
  /** If set, the episodes begin with another shape of the kind, because this one may leave nothing for the others to affect. */
  readonly neverFirst?: true;
  /** If set, the shape injects an error that may make the process exit. */
  readonly mayCrash?: true;
  /**
   * If set, the affected nodes do not serve clients under this shape, even if they do under the kind's other shapes.
   */
  readonly silences?: true;
  /** If set, the shape affects one node at a time, each after the previous one has recovered. */
  readonly rolling?: true;
  /** If set, a schedule neither draws the shape nor reports it as skipped, unless `--nemesis` names it. */
  readonly neverDrawn?: true;
}

/** The members of a `Target` that kinds consult. That type refers to the registry of kinds, so they cannot import it. */
export interface TargetTraits {
  readonly name: string;
  readonly faults?: object;
  readonly detectsCorruption?: boolean;
  readonly survivesDiskLoss?: boolean;
  readonly monotonicJumps?: boolean;
}

/** With `mounted`, the data directories are on hermes's file system. With `plain`, their files are only damaged. */
export type DiskAccess = 'mounted' | 'plain';

/** A capability that a kind of fault requires of the cluster. */
export type Requirement =
  /** The nodes' processes are started by hermes, so that it can pause and kill them. */
  | 'program'
  /** They can also be stopped gracefully. */
  | 'shutdown'
  /** The cluster can cut links, reset connections, or inject faults into packets or messages. */
  | 'cut'
  | 'reset'
  | 'loss'
  | 'link'
  | 'messages'
  /** The processes can inject faults into themselves on request. */
  | 'faultPoints'
  /** The nodes' data directories can be put on hermes's file system, or their files can be damaged. */
  | 'mountedDisks'
  | 'dataFiles'
  /** The cluster supports membership changes. */
  | 'members'
  /** Controllers replace the nodes that are deleted. */
  | 'controllers'
  /** The cluster was started with a second build. */
  | 'upgrades'
  /** A test file defines the fault. */
  | 'testFile';

/**
 * What a fault costs the affected nodes. With `memory` they crash and lose their in-memory data, with `place` they
 * leave the membership, and with `contact` they become unreachable and may be evicted.
 */
export type Cost = 'memory' | 'place' | 'contact' | 'nothing';

/** An effect on a link, in terms of frames and of packets. If both are given, either may be used. */
export interface LinkEffects {
  readonly frames?: Effect;
  readonly packets?: PacketEffect;
}

/** Returns a fault's effect on a link, or undefined for an unknown shape. */
export type OnLink = (fault: FaultFields, from: NodeName, to: NodeName) => LinkEffects | undefined;
