/** Computes each node's recent operations per second from a run's counters. */
import type { NodeName } from '../../base/operation.ts';
import type { Progress } from '../../runner/run/run-record.ts';

const BARS = '▁▂▃▄▅▆▇█';
const WINDOW_NS = 500e6;
const MAX_SAMPLES = 8;

export class Rates {
  readonly #history = new Map<NodeName, number[]>();
  #counts = new Map<NodeName, number>();
  #timeNs = 0;

  /** Samples the counters, unless the previous sample is too recent. */
  sample({ timeNs, tally, status }: Pick<Progress, 'timeNs' | 'tally' | 'status'>): void {
    const tookNs = timeNs - this.#timeNs;
    if (tookNs < WINDOW_NS) return;
    for (const node of new Set([...status.keys(), ...tally.okByNode.keys()])) {
      const completedOps = (tally.okByNode.get(node) ?? 0) - (this.#counts.get(node) ?? 0);
      const rates = [...(this.#history.get(node) ?? []), (completedOps * 1e9) / tookNs];
      this.#history.set(node, rates.slice(-MAX_SAMPLES));
    }
    this.#counts = new Map(tally.okByNode);
    this.#timeNs = timeNs;
  }

  /** Returns the latest rate, rounded to whole operations per second. */
  of(node: NodeName): number {
    return Math.round(this.#history.get(node)?.at(-1) ?? 0);
  }

  /** Returns the recent rates as a sparkline, scaled to the highest rate of any node. */
  spark(node: NodeName): string {
    const top = Math.max(1, ...[...this.#history.values()].flat());
    const bars = (this.#history.get(node) ?? []).map(
      (rate) => BARS[Math.min(BARS.length - 1, Math.floor((rate / top) * BARS.length))] as string,
    );
    return bars.join('');
  }
}
