/** Performs a target's maintenance operations during the faults, as a deployed system does by itself. */
import { describeError } from '../../../base/client-error.ts';
import type { NodeName } from '../../../base/operation.ts';
import type { Random } from '../../../base/random.ts';
import { redact } from '../../../base/secrets.ts';
import type { System } from '../../../cluster/system.ts';
import { sleep } from '../../clients/send.ts';
import type { FaultRecord } from '../faults/fault-record.ts';
import type { MaintenanceRecord } from '../faults/maintenance.ts';

export interface BackgroundOptions {
  readonly system: Pick<System, 'nodes' | 'nowNs' | 'at' | 'maintain'>;
  readonly names: readonly string[];
  readonly random: Random;
  listActiveFaults(): readonly FaultRecord[];
  /** Called after each call, with its error if it failed. */
  onCall(call: { name: string; node: NodeName; error: string | undefined }): void;
}

/** The pause after a call lasts this many times as long as the call, which therefore takes a fifth of the time. */
const PAUSE_FACTOR = 4;
/** A call counts as lasting at least this long, because some operations continue after their response. */
const MIN_CALL_NS = 100e6;

export class BackgroundMaintenance {
  readonly records: readonly MaintenanceRecord[];
  readonly #options: BackgroundOptions;
  #call: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: BackgroundOptions) {
    this.#options = options;
    this.records = options.names.map((name) => ({ name, succeeded: 0 }));
  }

  start(): void {
    if (this.records.length > 0) void this.#repeat();
  }

  /** Calls `done` once no operation is in flight. It is idempotent. */
  stop(done: () => void = () => {}): void {
    this.#isStopped = true;
    if (this.#call === undefined) done();
    else void this.#call.then(done);
  }

  async #repeat(): Promise<void> {
    const { system, random } = this.#options;
    const records = random.shuffle(this.records);
    let callNs = 0;
    for (let turn = 0; ; turn++) {
      await sleep(system, PAUSE_FACTOR * Math.max(MIN_CALL_NS, callNs));
      if (this.#isStopped) return;
      const startNs = system.nowNs();
      this.#call = this.#perform(records[turn % records.length] as MaintenanceRecord);
      await this.#call;
      callNs = system.nowNs() - startNs;
    }
  }

  /** A node that a fault affects may not respond, and the pause after its timeout would last for much of the run. */
  async #perform(record: MaintenanceRecord): Promise<void> {
    const { system, random, listActiveFaults, onCall } = this.#options;
    const affected = listActiveFaults().flatMap(({ nodes }) => nodes);
    const nodes = system.nodes.filter((node) => !affected.includes(node));
    if (nodes.length === 0) return;
    const node = random.pick(nodes);
    let error: string | undefined;
    try {
      await system.maintain?.(node, record.name);
      record.succeeded += 1;
    } catch (cause) {
      error = redact(describeError(cause));
      record.error ??= error;
    }
    onCall({ name: record.name, node, error });
  }
}
