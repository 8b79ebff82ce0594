/** Follows the nodes of a run: their states, their crashes, and whatever else the system reports. */
import { formatSeconds } from '../../../base/format.ts';
import type { NodeName, NodeStatus } from '../../../base/operation.ts';
import { redact } from '../../../base/secrets.ts';
import {
  type ExcusedExit,
  type ExitEvent,
  assessExit,
} from '../../../cluster/exits/assess-exit.ts';
import type { MissingNode, Reaction, System, SystemEvent } from '../../../cluster/system.ts';
import type { Recorder } from '../../../history/recorder.ts';
import { countReportedChanges, LeaderPoll } from './leader-changes.ts';
import { NodeChanges, type TimedChange } from './node-changes.ts';
import type { Exits } from '../verdict/review-logs.ts';
import type { RunClock } from '../run-clock.ts';
import type {
  InternalViolation,
  KnownCrash,
  RunRecord,
  SupervisorExit,
  TimedExit,
  TimedReaction,
} from '../run-record.ts';
import type { RunNemesis } from '../faults/shared-nemesis.ts';

export interface MonitoredRun {
  readonly system: System;
  readonly clock: RunClock;
  readonly recorder: Recorder;
  readonly nemesis: Pick<RunNemesis, 'records' | 'damaged' | 'explains' | 'isFollower'>;
  hasOperations(): boolean;
  isDone(): boolean;
  note(text: string): void;
  sample(line: Readonly<Record<string, unknown>>): void;
  /** Ends the workload and the faults, after which the run continues with its final phases. */
  stopWork(cause?: 'failure'): void;
  /** Resolves with a crash if `--known` accepts it and the node may be restarted. */
  readonly acceptCrash?: ((exits: Exits) => Promise<KnownCrash | undefined>) | undefined;
  /** Ends the run at once. */
  giveUp(): void;
}

const MS = 1e6;
const SAMPLE_NS = 100 * MS;

export class ClusterMonitor {
  readonly status = new Map<NodeName, NodeStatus | undefined>();
  /** The last status that each node actually reported. */
  readonly lastReported = new Map<NodeName, NodeStatus>();
  readonly crashes: TimedExit[] = [];
  readonly knownCrashes: KnownCrash[] = [];
  readonly excusedExits: TimedExit<ExcusedExit>[] = [];
  readonly leader: LeaderPoll;
  readonly #run: MonitoredRun;
  /** The crashes whose signature is being determined. */
  readonly #undecided = new Set<TimedExit>();
  readonly #statusChanges = new NodeChanges();
  readonly #changes: TimedChange[] = [];
  readonly #missing: MissingNode[] = [];
  readonly #reactions: TimedReaction[] = [];
  #supervisorExit: SupervisorExit | undefined;
  #broken: InternalViolation | undefined;

  constructor(run: MonitoredRun) {
    this.#run = run;
    this.leader = new LeaderPoll(run.system, run.clock);
  }

  /** The nodes that crashed, whose host is unreachable, that exited after their files were damaged, or that did not rejoin. */
  get failedNodes(): NodeName[] {
    const down = this.excusedExits.filter((exit) => exit.lost ?? exit.circumstances?.damage);
    return [...this.crashes, ...this.#missing, ...down].map(({ node }) => node);
  }

  start(hasFaults: boolean): void {
    this.#sampleAll();
    if (hasFaults && this.#run.nemesis.isFollower !== true) this.leader.start();
  }

  stop(): Pick<RunRecord, 'crashes' | 'changes'> & Partial<RunRecord> {
    this.leader.stop();
    const reported = countReportedChanges(this.#changes);
    const polledLeaders = reported === undefined ? this.leader.terms : [];
    return {
      leaderChanges: reported ?? this.leader.changes,
      ...(polledLeaders.length > 0 && { polledLeaders }),
      crashes: [...this.crashes, ...this.#undecided],
      knownCrashes: [...this.knownCrashes],
      excusedExits: this.excusedExits,
      ...(this.#missing.length > 0 && { missingNodes: this.#missing }),
      changes: this.#changes,
      ...(this.#reactions.length > 0 && { reactions: this.#reactions }),
      gone: this.#supervisorExit,
      broken: this.#broken,
    };
  }

  take(raw: Exclude<SystemEvent, { type: 'client-error' | 'manual-fault' }>): void {
    const run = this.#run;
    const event = 'log' in raw ? { ...raw, log: raw.log.map(redact) } : raw;
    // The longer log of an exit only serves to classify it.
    run.sample({ ...event, output: undefined });
    const timeNs = run.clock.nowNs();
    if (event.type === 'note') run.note(event.text);
    if (event.type === 'missing') this.#missing.push({ ...event, text: redact(event.text) });
    if (event.type === 'reaction') this.#recordReaction(event);
    if (event.type === 'status') this.recordStatus(event.node, event.status);
    if (event.type === 'gone') this.#supervisorExit = { ...event, timeNs };
    if (event.type === 'broken') this.#broken = { ...event, timeNs };
    if (event.type === 'gone' || event.type === 'broken') run.giveUp();
    if (event.type === 'exit' || event.type === 'excused-exit') this.#recordExit(event, timeNs);
  }

  recordStatus(node: NodeName, status: NodeStatus | undefined): void {
    const run = this.#run;
    if (run.isDone()) return;
    this.status.set(node, status);
    if (status !== undefined) this.lastReported.set(node, status);
    for (const change of this.#statusChanges.of(node, status)) {
      this.#changes.push({ ...change, timeNs: run.clock.nowNs() });
      run.sample({ ...change });
    }
    // Once all nodes report that the data is lost, no further operation can succeed.
    const isLost = (name: NodeName): boolean => this.status.get(name)?.state === 'lost';
    if (isLost(node) && run.system.nodes.every(isLost)) run.stopWork();
  }

  #recordExit(reported: ExitEvent, timeNs: number): void {
    const { node, lost } = reported;
    const { nemesis } = this.#run;
    const exit = assessExit(reported, {
      host:
        lost &&
        `because the host ${lost} became unreachable ${formatSeconds(timeNs, 1)} into the run`,
      damage: nemesis.damaged(node) && 'after its files were damaged',
      disk: nemesis.explains(node) && 'during a disk error',
    });
    // A replica of the built-in store kills itself to lose its unsynced writes, so that exit is the fault itself.
    const isFault = exit.circumstances?.disk && exit.signal === 'SIGKILL';
    if (exit.type === 'excused-exit' && isFault && exit.effect === 'note') return;
    if (exit.type === 'excused-exit') return void this.excusedExits.push({ ...exit, timeNs });
    if (this.#run.acceptCrash === undefined) this.#recordCrash({ ...exit, timeNs });
    else void this.#reviewCrash({ ...exit, timeNs });
  }

  /** A node that crashes on every start is reported once. */
  #recordCrash(crash: TimedExit): void {
    if (!this.crashes.some(({ node }) => node === crash.node)) this.crashes.push(crash);
    this.#run.stopWork('failure');
  }

  async #reviewCrash(crash: TimedExit): Promise<void> {
    const { system, acceptCrash, nemesis } = this.#run;
    const { knownCrashes, excusedExits } = this;
    const exits = { crashes: [crash], knownCrashes, excusedExits, faults: nemesis.records };
    this.#undecided.add(crash);
    const known = await acceptCrash?.(exits).catch(() => undefined);
    this.#undecided.delete(crash);
    if (known === undefined || system.restart === undefined) return this.#recordCrash(crash);
    this.knownCrashes.push(known);
    if (!this.#run.isDone()) system.restart(crash.node);
  }

  #recordReaction({ node, kind, text }: Reaction): void {
    // The history's clock has not started during the initial check.
    if (!this.#run.hasOperations()) return this.#run.note(text);
    const value = { id: 0, nodes: [node], links: [], kind, text };
    const { time } = this.#run.recorder.nemesis('reaction', value);
    this.#reactions.push({ node, kind, text, timeMs: Math.round(time / MS) });
  }

  #sampleAll(): void {
    const { system } = this.#run;
    if (this.#run.isDone()) return;
    for (const node of system.nodes) {
      system.status(node, (status) => {
        this.#run.sample({ type: 'status', node, status: status ?? null });
        this.recordStatus(node, status);
      });
    }
    system.at(system.nowNs() + SAMPLE_NS, () => this.#sampleAll());
  }
}
