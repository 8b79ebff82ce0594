/** The load of a run: the workload, its keys, and the clients that perform its operations. */
import { backsOff, isSilence } from '../../../base/outcomes.ts';
import { random } from '../../../base/random.ts';
import type { System } from '../../../cluster/system.ts';
import type { HistoryEvent } from '../../../history/event.ts';
import type { Recorder } from '../../../history/recorder.ts';
import {
  expectEndNs,
  findEpisodesNs,
  hasHandovers,
  scheduleEndNs,
} from '../../../nemesis/fault.ts';
import { findEpisode, findSequence, isInEpisode } from '../../../nemesis/timing-access.ts';
import {
  type Adapter,
  adaptCounters,
  type ClientSystem,
  withAdapters,
} from '../../clients/adapter.ts';
import { ClientPool, type ClientPoolOptions } from '../../clients/client-pool.ts';
import { guardWorkload } from '../../clients/guard-workload.ts';
import { KeyPool } from '../../clients/key-pool.ts';
import { type Estimate, sampleFaults } from '../../clients/pacing.ts';
import { type Access, type Classify, createClassifier } from '../../clients/updates.ts';
import type { Workload } from '../../clients/workload.ts';
import { WriteOnceKeys } from '../../clients/write-once.ts';
import { type WriteTemplate, writeTemplate } from '../../clients/write-template.ts';
import { countEpisodeOps } from '../../plan/plan-episodes.ts';
import type { Plan } from '../../plan/plan.ts';
import type { OwnLoad, RunExtension } from '../run-extension.ts';
import { Tally } from './tally.ts';

export interface LoadOptions extends Required<Pick<ClientPoolOptions, 'onDone' | 'isFaulty'>> {
  readonly estimate?: Estimate;
  readonly plan: Plan;
  readonly system: System;
  readonly workload: Workload;
  readonly recorder: Recorder;
  readonly extensions: readonly RunExtension[];
  /** Called after each event is recorded. A completion is passed together with its invocation. */
  readonly onEvent: (event: HistoryEvent, access: Access, invocation?: HistoryEvent) => void;
  /** Receives the exceptions of a user's workload. */
  readonly onMistake: (error: Error) => void;
}

export class Load {
  readonly tally = new Tally();
  /** The operations and clients of an extension, if they replace those of the workload. */
  readonly own: OwnLoad | undefined;
  readonly workload: Workload;
  readonly state: unknown;
  readonly keys: KeyPool;
  readonly writeOnce: WriteOnceKeys | undefined;
  /** The system as the workload's clients and the final reads use it. */
  readonly system: ClientSystem;
  readonly clients: ClientPool;
  readonly #options: LoadOptions;
  readonly #classify: Classify;
  readonly #createAdapter: (() => Adapter) | undefined;
  #write: { readonly f: string; readonly template: WriteTemplate } | undefined;
  #failedUpdates = 0;

  constructor(options: LoadOptions) {
    const { plan, extensions } = options;
    this.#options = options;
    const { keys, mix, valueBytes, txnLength } = plan.workload;
    const firstId = extensions.find((each) => each.firstId !== undefined)?.firstId;
    const settings = {
      keys,
      ops: plan.ops,
      firstId,
      mix,
      valueBytes: plan.workload.payloads === undefined ? valueBytes : 0,
      txnLength,
    };
    this.own = extensions.find((each) => each.load)?.load;
    const workload = selectWorkload(options, this.own);
    this.workload = workload;
    this.#classify = createClassifier(workload);
    this.keys = new KeyPool(plan.workload);
    this.writeOnce = createWriteOnceKeys(options, this.keys);
    this.state = workload.init(settings);
    this.#createAdapter =
      workload.adapter?.bind(workload, settings) ?? adaptCounters(workload, mix);
    const extended = extendSessions(options, this.own);
    this.system = this.#createAdapter ? withAdapters(extended, this.#createAdapter) : extended;
    const endNs = scheduleEndNs(plan.faults);
    const episodesNs = findEpisodesNs(plan.faults);
    this.clients = new ClientPool({
      ...options,
      ...plan.clients,
      system: this.system,
      workload,
      classify: this.#classify,
      leaderOnly: plan.leaderOnly,
      state: this.state,
      keys: this.keys,
      writeOnce: this.writeOnce,
      slots: keys,
      clients: plan.clients.count,
      ops: plan.operations?.length ?? plan.ops,
      operations: plan.operations,
      faults: listBurstFaults(plan),
      minOps: plan.operations === undefined ? plan.minOps : undefined,
      isSustained: plan.operations === undefined && plan.sustainsLoad,
      endNs: plan.coverage ? expectEndNs(plan.faults, plan.coverage) : (episodesNs ?? endNs),
      episodes: episodesNs === undefined ? undefined : describeEpisodes(plan),
      hasHandovers: hasHandovers(plan.faults),
      limitNs: plan.timeLimitMs * 1e6,
      mixed: Object.keys(mix).filter((f) => mix[f] !== 0),
      estimate: plan.coverage && options.estimate,
      catchesUp: plan.coverage?.ops !== undefined,
      random: random(plan.seed).split('clients'),
      onEvent: (event, invocation) => this.#take(event, invocation),
    });
  }

  /** Records an operation that is not one of the clients'. */
  readonly recordInvocation: Recorder['invoke'] = (process, op, node) => {
    this.keys.recordInvocation(op.key);
    return this.#take(this.#options.recorder.invoke(process, op, node));
  };

  readonly recordCompletion: Recorder['complete'] = (invocation, outcome) =>
    this.#take(this.#options.recorder.complete(invocation, outcome), invocation);

  /** The template for the final write, if the workload wrote anything. */
  get write(): WriteTemplate | undefined {
    return this.#write?.template;
  }

  /** The number of the latest updates that found the system unavailable, unless a final write will test it again. */
  get failedUpdates(): number {
    return this.#write === undefined ? this.#failedUpdates : 0;
  }

  /** The first process id that the clients have not used. */
  get nextProcess(): number {
    return Math.max(0, ...this.clients.workers.map(({ process }) => process)) + this.clients.count;
  }

  #take(event: HistoryEvent, invocation?: HistoryEvent): HistoryEvent {
    const { plan, onEvent } = this.#options;
    this.tally.take(event, invocation);
    const access = this.#classify(event);
    if (access === 'update') this.writeOnce?.acknowledge(event);
    if (plan.final.writeMs !== undefined && access !== 'read') {
      this.#noteWrite(invocation ?? event);
      // A test file has its own check of recovery.
      if (invocation !== undefined && invocation.id === undefined) this.#countFailure(event);
    }
    onEvent(event, access, invocation);
    return event;
  }

  #countFailure(event: HistoryEvent): void {
    const isUnavailable = isSilence(event.error) || backsOff(event);
    this.#failedUpdates = event.type === 'info' || isUnavailable ? this.#failedUpdates + 1 : 0;
  }

  /**
   * Remembers an invocation as the template for the final write. Some clients cannot create a key by compare-and-set,
   * so any other write is preferred.
   */
  #noteWrite({ f, key, value }: HistoryEvent): void {
    if (this.#write !== undefined && (this.#write.f !== 'cas' || f === 'cas')) return;
    const op = { f, key: key as number, value };
    const template = writeTemplate(this.#createAdapter?.().request(op) ?? op);
    if (template !== undefined) this.#write = { f, template };
  }
}

function createWriteOnceKeys(
  { plan, system }: LoadOptions,
  keys: KeyPool,
): WriteOnceKeys | undefined {
  const { writeOnceMs, operations } = plan;
  if (writeOnceMs === undefined) return undefined;
  return new WriteOnceKeys({
    keys,
    operations,
    intervalNs: writeOnceMs * 1e6,
    nowNs: () => system.nowNs(),
  });
}

function describeEpisodes(plan: Plan): NonNullable<ClientPoolOptions['episodes']> {
  const faults = plan.faults.filter(isInEpisode);
  return {
    // A rate spreads the operations by itself.
    ops: typeof plan.clients.pacing === 'object' ? 0 : countEpisodeOps(plan),
    endNs: scheduleEndNs(plan.faults),
    sequences: new Set(faults.map(findSequence)).size,
    hasScripts: faults.some((fault) => findEpisode(fault)?.isScripted),
    hasDeadline: faults.some(({ deadlineNs }) => deadlineNs !== undefined),
  };
}

function listBurstFaults({ faults, ops, nodes, coverage }: Plan): Plan['faults'] {
  // The planned times of the handovers say nothing about a run that ends by coverage.
  if (coverage !== undefined) return [];
  const timed = faults.filter((fault) => !isInEpisode(fault));
  return hasHandovers(faults) ? sampleFaults(timed, ops, nodes.length) : timed;
}

function selectWorkload(
  { plan, workload, extensions, onMistake }: LoadOptions,
  own: OwnLoad | undefined,
): Workload {
  if (own !== undefined) return { ...workload, next: (_, at) => own.next(at) };
  const isBuiltIn =
    plan.workload.module === undefined && !extensions.some((each) => each.runsUserCode);
  return isBuiltIn ? workload : guardWorkload(workload, onMistake);
}

function extendSessions(
  { plan, system, extensions }: LoadOptions,
  own: OwnLoad | undefined,
): ClientSystem {
  if (extensions.length === 0) return system;
  return {
    nodes: own === undefined ? system.nodes : plan.nodes,
    nowNs: () => system.nowNs(),
    at: (ns, fn) => system.at(ns, fn),
    session: (node, client) =>
      extensions.reduce(
        (inner, each) => each.wrapSession?.(inner, client) ?? inner,
        own?.openSession() ?? system.session(node),
      ),
  };
}
