/** The progress of an active run, read from its growing history. */
import { open } from 'node:fs/promises';
import type { HistoryEvent, NemesisEvent } from '../../history/event.ts';
import { runDirectory } from '../../history/store.ts';
import { formatFault } from '../../nemesis/fault-text.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import { readPlan } from '../../runner/run/results/read-run.ts';

export interface RunProgress {
  /** The numbers of operations invoked so far and planned in total. */
  readonly begun: number;
  readonly of: number;
  readonly seconds: number;
  readonly outcomes: Readonly<Record<Outcome, number>>;
  /** The number of operations completed in each second. */
  readonly perSecond: readonly number[];
  /** Descriptions of the active faults. */
  readonly faults: readonly string[];
}

type Outcome = 'ok' | 'mismatch' | 'fail' | 'info';

const CHUNK_BYTES = 1 << 20;

export class LiveRun {
  readonly #path: string;
  readonly #plan: Promise<Partial<Plan> | undefined>;
  #offset = 0;
  #timeNs = 0;
  #begun = 0;
  readonly #outcomes: Record<Outcome, number> = { ok: 0, mismatch: 0, fail: 0, info: 0 };
  readonly #perSecond: number[] = [];
  readonly #faults = new Map<number, NemesisEvent>();
  #reading: Promise<void> | undefined;

  constructor(dir: string) {
    const { history, plan } = runDirectory(dir);
    this.#path = history;
    this.#plan = readPlan(plan);
  }

  /** Reads the new part of the history and returns the progress. Concurrent calls share one read. */
  async poll(): Promise<RunProgress> {
    this.#reading ??= this.#read().finally(() => (this.#reading = undefined));
    await this.#reading;
    const { ops = 0, nodes = [] } = (await this.#plan) ?? {};
    const seconds = this.#timeNs / 1e9;
    return {
      begun: this.#begun,
      of: ops,
      seconds,
      outcomes: { ...this.#outcomes },
      perSecond: Array.from({ length: Math.floor(seconds) }, (_, i) => this.#perSecond[i] ?? 0),
      faults: [...this.#faults.values()].map(({ f, value }) =>
        formatFault({ shape: '', params: {}, ...value, kind: f.split(' ')[1] } as never, nodes),
      ),
    };
  }

  async #read(): Promise<void> {
    const file = await open(this.#path).catch(() => undefined);
    if (file === undefined) return;
    try {
      for (;;) {
        const buffer = Buffer.alloc(CHUNK_BYTES);
        const { bytesRead } = await file.read({ buffer, position: this.#offset });
        if (bytesRead === 0) return;
        const completeBytes = buffer.lastIndexOf(10, bytesRead - 1) + 1;
        if (completeBytes === 0) return;
        this.#offset += completeBytes;
        for (const line of buffer.toString('utf8', 0, completeBytes).split('\n'))
          this.#handleLine(line);
      }
    } finally {
      await file.close();
    }
  }

  #handleLine(line: string): void {
    const event = parseEvent(line);
    if (event === undefined || event.process === 'final') return;
    this.#timeNs = Math.max(this.#timeNs, event.time);
    if (event.process === 'nemesis') return this.#handleFault(event as NemesisEvent);
    if (event.type === 'invoke') {
      this.#begun++;
      return;
    }
    const { type, observed } = event as HistoryEvent & { readonly type: Outcome };
    this.#outcomes[type === 'fail' && observed !== undefined ? 'mismatch' : type]++;
    const second = Math.floor(event.time / 1e9);
    this.#perSecond[second] = (this.#perSecond[second] ?? 0) + 1;
  }

  #handleFault(event: NemesisEvent): void {
    if (event.f.startsWith('start ')) this.#faults.set(event.value.id, event);
    else this.#faults.delete(event.value.id);
  }
}

/** Parses an event. Returns undefined for the header or a corrupt line. */
function parseEvent(line: string): HistoryEvent | NemesisEvent | undefined {
  try {
    const event = JSON.parse(line) as Partial<HistoryEvent>;
    return typeof event.time === 'number' && event.process !== undefined
      ? (event as HistoryEvent)
      : undefined;
  } catch {
    return undefined;
  }
}
