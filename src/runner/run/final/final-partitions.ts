/**
 * Reads every key again from each majority. All nodes of a system with a leader serve the leader's copy, so the reads show
 * a replica that has diverged only after it has taken over. A read that is not served is ignored, because the final reads
 * have already tested the availability. The simulator has no final partitions, so this may use promises.
 */
import type { Op } from '../../../base/operation.ts';
import type { Recorder } from '../../../history/recorder.ts';
import type { Fault } from '../../../nemesis/fault.ts';
import type { ClientSystem } from '../../clients/adapter.ts';
import { findLastProcess } from '../../clients/final-reads.ts';
import { MajorityReads } from '../../clients/majority-reads.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import { NemesisRun, type NemesisRunOptions } from '../faults/nemesis-run.ts';

export interface FinalPartitionsOptions extends Required<
  Pick<NemesisRunOptions, 'system' | 'inject' | 'undo' | 'onChange'>
> {
  readonly clientSystem: ClientSystem;
  readonly recorder: Recorder;
  readonly clock: { nowNs(): number };
  /** Once this returns true, this phase heals its partition and ends. */
  readonly isCancelled: () => boolean;
}

export interface FinalPartitionsRecord {
  readonly faults: readonly FaultRecord[];
  /** The number of majorities that have served every key. */
  readonly served: number;
}

export class FinalPartitions {
  readonly #options: FinalPartitionsOptions;
  /** Each partition has its own executor, because its reads decide when it ends. */
  readonly #executors: NemesisRun[] = [];
  #served = 0;
  #lastProcess = 0;

  constructor(options: FinalPartitionsOptions) {
    this.#options = options;
  }

  get isOver(): boolean {
    return this.#options.isCancelled();
  }

  /** It is undefined unless the phase has begun. */
  get record(): FinalPartitionsRecord | undefined {
    const faults = this.#executors.flatMap(({ records }) => records);
    return faults.length === 0 ? undefined : { faults, served: this.#served };
  }

  /** Resolves when all partitions have been healed. */
  async run(partitions: readonly Fault[], reads: readonly Op[]): Promise<void> {
    this.#lastProcess = findLastProcess(this.#options.recorder.history);
    let healPrevious = async (): Promise<void> => {};
    for (const partition of partitions) {
      if (this.isOver) break;
      // Each response gives the reads the partition's planned time again.
      const heal = await this.#inject({
        ...partition,
        forNs: partition.forNs * (reads.length + 2),
      });
      // On a whole network, the previous leader would bring the nodes that return up to date, and any of them could take over.
      await healPrevious();
      healPrevious = heal;
      if (await this.#read(partition, reads)) this.#served += 1;
    }
    await healPrevious();
  }

  /** Stops recording, because the run has ended. */
  abandon(): void {
    for (const executor of this.#executors) executor.abandon();
  }

  /** Resolves with a function that heals the partition. */
  #inject(partition: Fault): Promise<() => Promise<void>> {
    const { clock, onChange, system, inject, undo, recorder } = this.#options;
    const injected = Promise.withResolvers<() => Promise<void>>();
    const healed = Promise.withResolvers<void>();
    const executor: NemesisRun = new NemesisRun({
      system,
      inject,
      undo,
      recorder,
      faults: [partition],
      retries: false,
      onChange(record, phase) {
        onChange(record, phase);
        injected.resolve(() => {
          executor.stop();
          return healed.promise;
        });
      },
      onDone: healed.resolve,
    });
    this.#executors.push(executor);
    executor.start(clock.nowNs());
    return injected.promise;
  }

  #read({ nodes: cutOff, forNs }: Fault, ops: readonly Op[]): Promise<boolean> {
    const { clientSystem, recorder } = this.#options;
    return new MajorityReads({
      system: clientSystem,
      recorder,
      nodes: clientSystem.nodes.filter((node) => !cutOff.includes(node)),
      ops,
      timeoutNs: forNs,
      nextProcess: () => ++this.#lastProcess,
      isCancelled: this.#options.isCancelled,
    }).run();
  }
}
