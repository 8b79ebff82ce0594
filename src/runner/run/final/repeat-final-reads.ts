/**
 * Repeats the final reads of a system whose reads may lag, until the updates explain every value or the deadline has passed.
 * The checker draws the verdict from the recorded reads.
 */
import type { Op } from '../../../base/operation.ts';
import { getCustomChecks } from '../../../checkers/custom-checks.ts';
import { explainFinalValues } from '../../../checkers/final-values.ts';
import type { History } from '../../../history/event.ts';
import type { Sender } from '../../clients/send.ts';
import type { Workload } from '../../clients/workload.ts';

export interface RepeatedReads {
  readonly system: Pick<Sender, 'nowNs' | 'at'>;
  readonly history: History;
  readonly workload: Workload;
  readonly untilNs: number;
  /** Performs the operations on every node. It does not call `done` if the run ends meanwhile. */
  read(ops: readonly Op[], done: () => void): void;
  /** Reports whether every node serves the final write, and must therefore have all earlier updates. */
  checkCurrent(done: (isCurrent: boolean) => void): void;
}

const RETRY_NS = 500e6;
/** The search only decides whether to wait, so it may give up early. */
const LIMITS = { steps: 1_000_000 };

export function repeatFinalReads(run: RepeatedReads, ops: readonly Op[], done: () => void): void {
  const { system, history, workload } = run;
  const marked = ops.map((op): Op => ({ ...op, final: true }));
  run.read(marked, () => {
    const request = { ...getCustomChecks(workload), independent: true, limits: LIMITS };
    const { unexplained } = explainFinalValues(history, request);
    const pending = marked.filter(({ key }) => unexplained.has(key));
    if (pending.length === 0) return done();
    if (system.nowNs() < run.untilNs)
      return void system.at(system.nowNs() + RETRY_NS, () => repeatFinalReads(run, pending, done));
    const last = pending.map((op): Op => ({ ...op, current: true }));
    run.checkCurrent((isCurrent) => (isCurrent ? run.read(last, done) : done()));
  });
}
