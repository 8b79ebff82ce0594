/**
 * Is every key linearizable? Splits the history, lets the cheapest algorithm judge each key, and proves the verdict:
 * a pass by a linearization that is verified and by planted violations that are found; a failure by a few operations
 * that a second checker confirms.
 */
import { capital } from '../base/figures.ts';
import type { Value } from '../base/operation.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import {
  type Call,
  type KeyCalls,
  type KeyName,
  callsByKey,
  isOk,
  opOf,
  pairCalls,
} from './calls.ts';
import type { Model } from './checker.ts';
import { anomalyOf } from './linearizability/evidence.ts';
import {
  type Algorithm,
  type KeyAnswer,
  type KeyQuestion,
  judgeKey,
} from './linearizability/judge-key.ts';
import { bruteForce } from './linearizability/brute-force.ts';
import { measurePower } from './linearizability/power.ts';
import { type Undecided, gaveUp, keyName } from './undecided.ts';
import { verifyLinearization } from './linearizability/verify.ts';
import type { Reached } from './linearizability/wgl.ts';
import { inPlace } from './models/in-place.ts';
import {
  builtInModel,
  isModelName,
  objectKind,
  replacesNil,
  tellsAnything,
} from './models/models.ts';
import { guarded } from './own-code.ts';
import { type KeySum, countKey, emptySum, verdictOf } from './key-sum.ts';
import { type Reading, understood } from './reading.ts';
import type { Invalid, Limits, UnknownReason, Valid, Verdict } from './verdict.ts';

export interface LinearizableRequest extends Reading {
  /** A built-in model's name, or a model. Default: that of the header; else chosen by the operations of each key. */
  readonly model?: string | Model | undefined;
  /** Initial value of every key. Default: that of the header; else absent. */
  readonly initial?: Value | undefined;
  readonly algorithm?: Algorithm | undefined;
  /** Counted per key. */
  readonly limits?: Limits | undefined;
  /** Let the brute force judge each small key a second time. */
  readonly verify?: boolean | undefined;
  /** Only the verdict: no linearizations, no planted violations, no shrinking of invalid histories. */
  readonly verdictOnly?: boolean | undefined;
  /** Called after each key, and now and then while a key is searched. */
  readonly onProgress?: ((progress: CheckProgress) => void) | undefined;
}

/** The brute force judges only keys of up to this many operations. */
const VERIFY_MAX = 12;

/** How far a check has come. */
export interface CheckProgress {
  /** Keys that are done, out of `of`. */
  readonly done: number;
  readonly of: number;
  /** Share of the file that was read, from 0 to 1; absent: all. */
  readonly read?: number;
  /** The line at which reading into columns was given up: all events are kept as objects. */
  readonly oddLine?: number | undefined;
  /** The key that is being searched; absent: between keys. */
  readonly key?: KeyName;
  /** Event of the operation whose return the search has not passed yet, and how many operations are open there. */
  readonly event?: number;
  readonly width?: number;
  /** The verdict so far, once something is wrong: it stays invalid. */
  readonly found?: Invalid;
}

/** Judges all keys. Does not throw for a history that a reader accepted, save what a user's model throws. */
export function judgeLinearizable(history: History, request: LinearizableRequest = {}): Verdict {
  const judge = new Judge(history, request);
  judge.judgeAll();
  return judge.verdict();
}

class Judge {
  readonly #request: LinearizableRequest;
  readonly #initial: Value;
  /** The name of a model, or a model. */
  readonly #model: string | Model<unknown> | undefined;
  readonly #parts: readonly KeyCalls[];
  readonly #sum: KeySum;
  readonly #orders = new Map<number | string, readonly number[]>();
  readonly #passed: KeyAnswer[] = [];
  #reads = 0;
  #silent = 0;
  #observed = false;

  constructor(history: History, request: LinearizableRequest) {
    const model = request.model ?? history.header.model;
    this.#request = request;
    this.#initial = request.initial ?? history.header.initial ?? null;
    this.#model = typeof model === 'object' ? guarded(model) : model;
    this.#parts =
      typeof this.#model === 'object'
        ? partsOf(history.events, this.#model)
        : callsByKey(history.events);
    this.#sum = emptySum(0, this.#parts.length);
  }

  judgeAll(): void {
    for (const [i, { key, calls }] of this.#parts.entries()) {
      this.#sum.operations += calls.length;
      const wrong = this.#sum.anomalies.length;
      this.#judge(key, calls, i);
      const found = this.#sum.anomalies.length > wrong ? this.verdict() : undefined;
      const more = found?.valid === false && { found };
      this.#request.onProgress?.({ done: i + 1, of: this.#parts.length, ...more });
    }
  }

  verdict(): Verdict {
    const { verdictOnly = false } = this.#request;
    const told = {
      reads: this.#reads,
      silent: this.#silent,
      sampled: 0,
      // Nothing can be planted where a model of the user's judges.
      unplanted: verdictOnly || typeof this.#model === 'object',
      doubt: this.#vacuous(),
    };
    const found = verdictOf(this.#sum, told);
    if (found.valid !== true || verdictOnly) return found;
    const power = measurePower(this.#passed);
    if (power.found < power.planted) {
      const why = `Of ${power.planted} violations planted into copies of the history the checker found only ${power.found}: its verdict is worth nothing. This is a bug in the checker.`;
      return verdictOf(this.#sum, { ...told, doubt: { reason: 'crashed-check', why } });
    }
    const passed = verdictOf({ ...this.#sum, ...power }, told) as Valid;
    return { ...passed, linearization: this.#orders };
  }

  #judge(key: KeyName, recorded: readonly Call[], done: number): void {
    const { calls, silent } = understood(recorded, this.#request);
    this.#silent += silent;
    if (this.#request.nilRead === 'any')
      for (const { invoke, end } of recorded)
        if (invoke.f === 'read' && end?.type === 'ok') this.#reads++;
    const question = this.#question(key, calls, done);
    if (typeof question === 'string') {
      this.#unknown(key, 'not-applicable', question);
      return;
    }
    this.#sum.beganEmpty ||= calls.some((call) => isOk(call) && replacesNil(call.invoke));
    this.#observed ||= tellsAnything(calls, this.#request.nilRead);
    const judged = judgeKey(question);
    countKey(this.#sum, judged);
    const { answer } = judged;
    switch (answer.type) {
      case 'invalid':
        if (this.#bruteForceAgrees(key, question, false))
          this.#sum.anomalies.push(anomalyOf(key, question, judged, answer.conflict));
        return;
      case 'not-applicable': {
        const why = `${keyName(key)} cannot be judged by zones: ${answer.why}.`;
        this.#unknown(key, 'not-applicable', why);
        return;
      }
      case 'undecided':
        this.#sum.undecided.push(gaveUp(key, (calls[answer.at] as Call).invoke, answer));
        return;
      case 'valid':
        this.#accept(key, question, judged, answer.order);
    }
  }

  #accept(key: KeyName, question: KeyQuestion, judged: KeyAnswer, order: ArrayLike<number>): void {
    const { calls, kind, initial, model, verdictOnly } = question;
    if (verdictOnly !== true) {
      const quick = inPlace(kind, calls, initial);
      const holds = quick !== undefined && verifyLinearization(calls, order, quick) === undefined;
      const wrong = holds ? undefined : verifyLinearization(calls, order, model);
      if (wrong !== undefined) {
        const why = `The linearization of ${keyName(key)} does not hold: ${wrong}. This is a bug in the checker.`;
        this.#unknown(key, 'crashed-check', why);
        return;
      }
      const events = Array.from(order, (row) => (calls[row] as Call).invoke.index);
      this.#orders.set(key ?? '', events);
      this.#passed.push(judged);
    }
    this.#bruteForceAgrees(key, question, true);
  }

  /** With `--verify`, the brute force judges small keys too; if it disagrees the key is undecided. */
  #bruteForceAgrees(key: KeyName, { calls, model }: KeyQuestion, valid: boolean): boolean {
    if (this.#request.verify !== true || calls.length > VERIFY_MAX) return true;
    if (bruteForce(calls, model) === valid) return true;
    const why = `Brute force disagrees about ${keyName(key)}. This is a bug in the checker.`;
    this.#unknown(key, 'crashed-check', why);
    return false;
  }

  /** What is to be judged of a key, or a sentence on why no model fits it. */
  #question(key: KeyName, calls: readonly Call[], done: number): KeyQuestion | string {
    const { algorithm = 'auto', limits = {}, onProgress, verdictOnly } = this.#request;
    const onReached =
      onProgress &&
      (({ at, width }: Reached): void => {
        const event = (calls[at] as Call).invoke.index;
        onProgress({ done, of: this.#parts.length, key, event, width });
      });
    const common = { calls, initial: this.#initial, algorithm, limits, onReached, verdictOnly };
    const given = this.#model;
    if (typeof given === 'object') return { ...common, kind: undefined, model: given };
    if (given !== undefined && !isModelName(given)) return `There is no model "${given}".`;
    const found = objectKind(calls, given);
    if ('unfit' in found) return `${capital(found.unfit)}.`;
    const { kind } = found;
    return { ...common, kind, model: builtInModel(kind, calls, this.#initial) };
  }

  #unknown(key: KeyName, reason: UnknownReason, why: string): void {
    this.#sum.undecided.push({ key, reason, why });
  }

  /** Why nothing could have been wrong. */
  #vacuous(): Undecided | undefined {
    const { operations } = this.#sum;
    if (this.#observed || (typeof this.#model === 'object' && operations > 0)) return undefined;
    const saw = this.#sum.beganEmpty
      ? 'saw more than nil, with which its key may have begun'
      : 'told what it saw';
    const why =
      operations === 0
        ? 'The history holds no operation.'
        : `No operation (of ${operations}) ${saw}, so nothing could have been wrong.`;
    return { reason: 'nothing-to-check', why };
  }
}

/** The parts of a history by a user's model; one part, if the model does not assign every operation to one. */
function partsOf(events: readonly HistoryEvent[], model: Model<unknown>): KeyCalls[] {
  const part = (invoke: HistoryEvent): string | undefined =>
    model.partition?.(opOf({ invoke, end: undefined, call: 0, ret: 0 }));
  const whole = events.some((e) => e.type === 'invoke' && part(e) === undefined);
  return pairCalls(events, whole ? () => undefined : part);
}
