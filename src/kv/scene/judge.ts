/** Judges what the clients of a scene saw, again after every answer. */
import { checkHistory } from '../../checkers/check.ts';
import type { History, HistoryEvent } from '../../history/event.ts';

/** From here on no order of the operations explains what clients saw. */
export interface Wrong {
  /** A paragraph. */
  readonly why: string;
  /** Frames of the requests and answers that show it. */
  readonly frames: ReadonlySet<number>;
}

export class Judge {
  /** Frame of each event of the history. */
  readonly #frames: number[] = [];
  /** Events that are known to be fine: the same story was judged before. */
  readonly #fine: number;

  constructor(fine = 0) {
    this.#fine = fine;
  }

  /** How many events are fine. */
  get judged(): number {
    return this.#frames.length;
  }

  /** Looks at what came in that frame. */
  look(history: History, frame: number): Wrong | undefined {
    const { events } = history;
    const fresh = events.slice(this.#frames.length);
    this.#frames.push(...fresh.map(() => frame));
    const answered = fresh.some(({ type }) => type === 'ok' || type === 'fail');
    if (!answered || events.length <= this.#fine) return undefined;
    const verdict = checkHistory(history, { verdictOnly: true });
    const [anomaly] = verdict.valid === false ? verdict.anomalies : [];
    if (anomaly === undefined) return undefined;
    const indexes = anomaly.operations.flatMap((index) => [index, endOf(events, index)]);
    return {
      why: anomaly.why,
      frames: new Set(indexes.flatMap((index) => this.#frames[index] ?? [])),
    };
  }
}

/** The event that ended the operation of this invocation; −1: none did. */
function endOf(events: readonly HistoryEvent[], invoke: number): number {
  const process = events[invoke]?.process;
  return events.findIndex((event, i) => i > invoke && event.process === process);
}
