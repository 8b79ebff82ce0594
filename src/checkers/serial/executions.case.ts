/** Builds the histories of comparisons. */
import type { Json } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { History } from '../../history/event.ts';
import { recordInMemory } from '../../history/recorder.ts';
import type { ComparisonScope, CompletedCall, Execution } from './serial-events.ts';

export const EPOCH_MS = 1_790_000_000_000;

export type Observe = (execution: Execution) => Json;

/** A call is written as its action, followed by `!` if it fails or `?` if it is indeterminate. */
export function createExecution(key: number, words: string, observe: Observe): Execution {
  const calls = words
    .split(' ')
    .filter(Boolean)
    .map((word, i): CompletedCall => ({
      action: word.replace(/[!?]$/, ''),
      input: null,
      id: 7_250_000 + 10 * key + i,
      outcome: word.endsWith('!') ? 'fail' : word.endsWith('?') ? 'info' : 'ok',
      ...(/[!?]$/.test(word) && { error: 'HTTP 409' }),
    }));
  const prepared = { 'prepared.owner': `usr_${key}_Qx7w`, 'prepared.guest': `usr_${key}_Zp3k` };
  const execution = { key, name: `run-x1-${key}`, calls, prepared, epochMs: EPOCH_MS + 300 * key };
  return { ...execution, state: observe(execution) };
}

/** Surrounds a state with the kinds of values that vary in real responses. */
export function addNoise(
  state: Json,
  { key, name, epochMs, prepared }: Execution,
  random: Random,
): Json {
  const hex = (length: number): string =>
    Array.from({ length }, () => random.between(0, 15).toString(16)).join('');
  const uuid = (): string => [8, 4, 4, 4, 12].map(hex).join('-');
  const time = new Date(epochMs - random.between(0, 2000));
  const rowId = 3 * key + random.between(0, 2);
  const names = Array.from({ length: key + 1 }, (_, i) => name.replace(/\d+$/, String(i)));
  const members = {
    data: state,
    id: rowId,
    url: `http://localhost/${name}/rows/${rowId}?owner=${prepared['prepared.owner']}`,
    slug: name.toUpperCase().replaceAll('-', '_'),
    times: [time.toISOString(), time.toUTCString(), time.getTime(), `${time.getTime()}000`],
    expires: Math.floor(time.getTime() / 1000) + 30 * 86_400,
    age: random.pick(['just now', '3 seconds ago', 'a minute ago']),
    etag: `W/"${hex(12)}"`,
    byId: { [rowId]: { files: { [uuid()]: { hash: hex(40) }, [uuid()]: { hash: null } } } },
    tags: random.shuffle([{ value: 'fixed' }, { value: `name-${hex(10)}` }, { value: uuid() }]),
    projects: [{ all: names.map((each, id) => ({ name: each, id })), total: names.length }],
    byName: Object.fromEntries(names.map((each) => [each, true])),
  };
  return Object.fromEntries(random.shuffle(Object.entries(members))) as Json;
}

export class HistoryBuilder {
  readonly #recorder = recordInMemory({ header: { assertions: {} }, nowNs: () => 0 });
  readonly #amend: (execution: Execution) => Execution;
  #nextKey = 0;

  /** `amend` changes each execution before it is recorded. */
  constructor(scope: Partial<ComparisonScope> = {}, amend = (execution: Execution) => execution) {
    this.#amend = amend;
    this.#recorder.observe('comparison', { actions: ['a', 'b'], pairs: [['a', 'b']], ...scope });
    this.#recorder.observe('comparison-end', { omitted: [] });
  }

  get history(): History {
    return this.#recorder.history;
  }

  record(execution: Execution): Execution {
    this.#recorder.observe('execution', this.#amend(execution), execution.key);
    return execution;
  }

  addSerial(observe: Observe, sequences = ['', 'a', 'b', 'a b', 'b a']): void {
    for (const words of [...sequences, ...sequences])
      this.record({ ...createExecution(this.#nextKey++, words, observe), hasWritten: true });
  }

  /** A single call is interrupted, and two calls race. Returns the original execution. */
  addExperiment(
    words: string,
    observe: Observe,
    replays = 2,
    more: Partial<Execution> = {},
  ): Execution {
    const add = (extra: Partial<Execution>): Execution => {
      const execution = createExecution(this.#nextKey++, words, observe);
      const [first, second = first] = execution.calls as [CompletedCall, CompletedCall?];
      const kind = second === first ? 'kill' : 'race';
      const schedule = {
        kind,
        before: [],
        first,
        second,
        point: 'UPDATE',
        side: 'request',
      } as const;
      return this.record({ ...execution, schedule, ...more, ...extra });
    };
    const original = add({});
    for (let i = 0; i < replays; i++) add({ replayOf: original.key });
    return original;
  }
}
