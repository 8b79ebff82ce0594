/**
 * Checks whether every key is linearizable, using the cheapest applicable algorithm for each. A valid verdict is backed
 * by a verified linearization and the self-check, and an invalid one by a few operations that a second checker
 * confirms.
 */
import { capitalize } from '../base/format.ts';
import type { Value } from '../base/operation.ts';
import { isTxnKind } from '../history/columnar/txns.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import { type Call, type KeyName, isOk, toOp } from './calls.ts';
import { type KeyCalls, callsByKey, pairCalls } from './pair-calls.ts';
import type { Model } from './checker.ts';
import { listTotalCrashes } from './linearizability/anomaly-form.ts';
import { buildAnomaly } from './linearizability/evidence.ts';
import {
  type Algorithm,
  type KeyResult,
  type KeyTask,
  checkKey,
} from './linearizability/check-key.ts';
import { checkTiedKey } from './linearizability/ties/check-tied-key.ts';
import { bruteForce } from './linearizability/brute-force.ts';
import { type DiscardedKey, runSelfCheck } from './linearizability/self-check.ts';
import { type Undecided, limitReached, keyName } from './undecided.ts';
import { type Unreadable, possiblyWritten, readablePart } from './unreadable.ts';
import { verifyLinearization } from './linearizability/verify.ts';
import type { SearchPosition } from './linearizability/wgl.ts';
import { createMutableModel } from './models/in-place.ts';
import {
  builtInModel,
  findUnsupported,
  isModelName,
  objectKind,
  replacesNil,
  kindOfModel,
  hasObservations,
} from './models/models.ts';
import { modelOfRegister } from './models/register.ts';
import { containsAdd } from './columns.ts';
import { guardModel } from './custom-code.ts';
import { inferModel } from './infer-model.ts';
import { type KeySummary, countKey, emptySummary, buildVerdict } from './key-summary.ts';
import { type Interpretation, equateZeroAndNil, interpretCalls } from './interpretation.ts';
import type { Invalid, Limits, UnknownReason, Valid, Verdict } from './verdict.ts';
import { Prefetcher } from './prefetch.ts';

export interface LinearizableRequest extends Interpretation {
  /**
   * A model or the name of a built-in one. Defaults to the header's model, or else is inferred for each key from its
   * operations.
   */
  readonly model?: string | Model | undefined;
  /** Whether a custom model without `partition` describes each key rather than all of them together. */
  readonly independent?: boolean | undefined;
  /** The initial value of every key. Defaults to the one in the header, or else to absent. */
  readonly initial?: Value | undefined;
  readonly algorithm?: Algorithm | undefined;
  /** The search limits, which apply per key. */
  readonly limits?: Limits | undefined;
  /** Whether to recheck each small key by brute force. */
  readonly verify?: boolean | undefined;
  /** Whether to skip linearizations, the self-check and the shrinking of invalid histories. */
  readonly verdictOnly?: boolean | undefined;
  /** Whether to ignore `tiedClient`, after which only an invalid verdict holds. It needs `verdictOnly`. */
  readonly ignoresTies?: boolean;
  /** Called after each key, and periodically during a search. */
  readonly onProgress?: ((progress: CheckProgress) => void) | undefined;
  /** Returns the search for the keys of a custom model, which may use other threads. */
  readonly shareKeys?: ((keys: SharedKeys) => KeySearch) | undefined;
}

export interface SharedKeys {
  readonly count: number;
  /** Returns the calls of the task that the key with this index will have. */
  readonly callsOf: (index: number) => readonly Call[];
}

export type KeySearch = (index: number, task: KeyTask) => KeyResult;

/** The maximum number of operations on a key that brute force rechecks. */
const VERIFY_MAX = 12;

/** The maximum number of operations on a key whose result is recomputed for the self-check instead of being kept. */
const RECOMPUTE_MAX = 1000;

/** A key is prefetched as a whole if its operations span at most this many events. More would not stay in the cache. */
const PREFETCHED_EVENTS_MAX = 16_000;

const COARSE_CLOCK =
  'The clock is too coarse: too many operations have equal times. Record the times with a finer resolution.';

/** The progress of a check. */
export interface CheckProgress {
  /** The number of keys checked, out of `of`. */
  readonly done: number;
  readonly of: number;
  /** The fraction of the file read so far. It is absent once reading is complete. */
  readonly read?: number;
  /** The line at which the columnar reader gave up, after which all events are kept as objects. */
  readonly unsupportedLine?: number | undefined;
  /** The key that is being searched, if any. */
  readonly key?: KeyName;
  /** The event index of the operation that the search is stuck at, and the number of concurrent operations there. */
  readonly event?: number;
  readonly width?: number;
  /** The verdict so far, once an anomaly has been found. It will remain invalid. */
  readonly found?: Invalid;
}

/** Weakens the operations of one key, so that the same algorithms check a guarantee that is weaker. */
type Relaxation = (calls: readonly Call[]) => readonly Call[];

/** Checks all keys. For a history that a reader accepted, this throws only if a custom model does. */
export function checkLinearizability(
  history: History,
  request: LinearizableRequest = {},
  relax: Relaxation = (calls) => calls,
): Verdict {
  const check = new LinearizabilityCheck(history, request, relax);
  check.checkAllKeys();
  return check.verdict();
}

type CallSource = Pick<KeyCalls, 'calls'>;

class LinearizabilityCheck {
  readonly #request: LinearizableRequest;
  readonly #relax: Relaxation;
  readonly #initial: Value;
  /** A model or the name of a built-in one. */
  readonly #model: string | Model<unknown> | undefined;
  readonly #parts: readonly KeyCalls[];
  readonly #crashesNs: readonly number[];
  readonly #prefetcher: Prefetcher;
  readonly #search: KeySearch;
  readonly #sum: KeySummary;
  readonly #orders = new Map<number | string, readonly number[]>();
  readonly #passed: (KeyResult | DiscardedKey)[] = [];
  /** The reads are counted only to relate the ignored ones to them. */
  readonly #countsReads: boolean;
  readonly #hasCounters: boolean;
  #reads = 0;
  #ignoredReads = 0;
  #observed = false;

  constructor(history: History, request: LinearizableRequest, relax: Relaxation) {
    this.#relax = relax;
    const model = request.model ?? history.header.model;
    this.#request = request;
    this.#initial = request.initial ?? history.header.initial ?? null;
    this.#model = typeof model === 'object' ? guardModel(model) : model;
    this.#parts =
      typeof this.#model === 'object' &&
      (this.#model.partition !== undefined || request.independent !== true)
        ? partitionHistory(history.events, this.#model)
        : callsByKey(history.events);
    this.#hasCounters =
      model === undefined ? isCounterHistory(history, this.#parts) : model === 'counter';
    this.#crashesNs = listTotalCrashes(history);
    this.#prefetcher = new Prefetcher(history.events);
    this.#countsReads = request.nilRead === 'any' && this.#parts.some((part) => part.hasNilRead);
    this.#sum = emptySummary(0, this.#parts.length);
    const callsOf = (index: number): readonly Call[] => this.#recordedCalls(index);
    const mayShare = typeof model === 'object' && !this.#parts.some(({ hasTies }) => hasTies);
    const shareKeys = mayShare ? request.shareKeys : undefined;
    this.#search =
      shareKeys?.({ count: this.#parts.length, callsOf }) ?? ((_, task) => checkKey(task));
  }

  checkAllKeys(): void {
    // An unreadable operation without a key may have affected every key.
    const keyless =
      this.#parts.length > 1 ? this.#parts.find(({ key }) => key === undefined) : undefined;
    const unkeyed = this.#findUnreadable(keyless?.calls ?? []);
    this.#parts.forEach((part, i) => this.#checkPart(part, i, unkeyed));
  }

  /** Returns the operations of a key as the search sees them, but with their recorded events. */
  #recordedCalls(index: number): readonly Call[] {
    const { calls } = this.#parts[index] as KeyCalls;
    return this.#relax(interpretCalls(calls, this.#request).calls);
  }

  #checkPart(part: KeyCalls, i: number, unkeyed: readonly Unreadable[]): void {
    const { key, names } = part;
    const calls = typeof this.#model === 'object' ? part.searchCalls : part.calls;
    this.#prefetch(calls);
    this.#sum.operations += calls.length;
    const wrong = this.#sum.anomalies.length;
    const unreadable = this.#findUnreadable(calls, names);
    const [first] = unreadable;
    const readable = readablePart(key === undefined ? unreadable : [...unkeyed, ...unreadable])(
      calls,
    );
    if (first !== undefined) this.#unknown(key, 'not-applicable', first.why);
    // If the model supports only the reads of a key, it is the wrong model, and their results prove nothing.
    if (first === undefined || readable.some(({ invoke }) => invoke.f !== 'read'))
      this.#checkKey(part, readable, readable === calls ? part : { calls: readable }, i);
    const found = this.#sum.anomalies.length > wrong ? this.verdict() : undefined;
    const more = found?.valid === false && { found };
    this.#request.onProgress?.({ done: i + 1, of: this.#parts.length, ...more });
  }

  #prefetch(calls: readonly Call[]): void {
    const last = calls.at(-1);
    if (last === undefined) return;
    const span = last.invoke.index - (calls[0] as Call).invoke.index;
    if (span <= PREFETCHED_EVENTS_MAX) this.#prefetcher.reach(last);
  }

  verdict(): Verdict {
    const { verdictOnly = false } = this.#request;
    const context = {
      reads: this.#reads,
      silent: this.#ignoredReads,
      sampled: 0,
      // The self-check cannot inject violations for a custom model.
      selfCheckSkipped: verdictOnly || typeof this.#model === 'object',
      unknownReason: this.#vacuous(),
    };
    const found = buildVerdict(this.#sum, context);
    if (found.valid !== true || verdictOnly) return found;
    const power = runSelfCheck(this.#passed);
    if (power.found < power.planted) {
      const why = `The self-check detected only ${power.found} of the ${power.planted} violations injected into copies of the history, so the verdict cannot be trusted. This is a bug in the checker.`;
      return buildVerdict(this.#sum, {
        ...context,
        unknownReason: { reason: 'crashed-check', why },
      });
    }
    const passed = buildVerdict({ ...this.#sum, ...power }, context) as Valid;
    return { ...passed, linearization: this.#orders };
  }

  #findUnreadable(calls: readonly Call[], names?: ReadonlySet<string>): Unreadable[] {
    const model = this.#model;
    if (typeof model === 'object' || (model !== undefined && !isModelName(model))) return [];
    return findUnsupported(calls, model, names).map(({ call, unsupported }) => ({
      call,
      why: `${capitalize(unsupported)}.`,
      written: possiblyWritten(call),
    }));
  }

  /** `source` yields the recorded calls again, without keeping them in memory if possible. */
  #checkKey(
    { key, names, hasNilRead, hasTies }: KeyCalls,
    recorded: readonly Call[],
    source: CallSource,
    done: number,
  ): void {
    const { calls: interpreted, silent } =
      hasNilRead || names.has('cas') || names.has('cas-version')
        ? interpretCalls(recorded, this.#request)
        : { calls: recorded, silent: 0 };
    const initial = this.#initial;
    const isUnusedCounter =
      this.#hasCounters &&
      (initial === null || initial === 0) &&
      recorded.every(({ invoke }) => invoke.f === 'read');
    const calls = this.#relax(
      isUnusedCounter ? equateZeroAndNil(interpreted, initial) : interpreted,
    );
    this.#ignoredReads += silent;
    if (this.#countsReads)
      recorded.forEach((call) => {
        if (call.invoke.f === 'read' && isOk(call)) this.#reads++;
      });
    let task = this.#buildTask(key, calls, done, names.has('add') && containsAdd(calls));
    if (typeof task === 'string') {
      this.#unknown(key, 'not-applicable', task);
      return;
    }
    if (names.has('cas'))
      this.#sum.beganEmpty ||= calls.some((call) => replacesNil(call.invoke) && isOk(call));
    this.#observed ||= hasObservations(calls, this.#request.nilRead);
    const usesTies = hasTies && this.#request.ignoresTies !== true;
    const keyResult = usesTies ? checkTiedKey(task) : this.#search(done, task);
    countKey(this.#sum, keyResult);
    const { result } = keyResult;
    if (result.type !== 'valid' && typeof this.#model === 'object')
      task = { ...task, calls: this.#recordedCalls(done) };
    switch (result.type) {
      case 'invalid':
        if (this.#bruteForceAgrees(key, task, false))
          this.#sum.anomalies.push(
            buildAnomaly(key, task, keyResult, result.conflict, this.#crashesNs),
          );
        return;
      case 'not-applicable': {
        const why = `${keyName(key)} cannot be checked with zones: ${result.why}.`;
        this.#unknown(key, 'not-applicable', why);
        return;
      }
      case 'undecided': {
        const undecided = limitReached(key, (task.calls[result.at] as Call).invoke, result);
        const why = hasTies ? `${undecided.why} ${COARSE_CLOCK}` : undecided.why;
        this.#sum.undecided.push({ ...undecided, why });
        return;
      }
      case 'valid':
        this.#accept(key, task, keyResult, result.order, calls === recorded ? source : { calls });
    }
  }

  #accept(
    key: KeyName,
    task: KeyTask,
    keyResult: KeyResult,
    order: ArrayLike<number>,
    source: CallSource,
  ): void {
    const { calls, kind, initial, model, verdictOnly } = task;
    if (verdictOnly !== true) {
      const quick = createMutableModel(kind, calls, initial);
      const events: number[] = [];
      events.length = order.length;
      const holds =
        quick !== undefined && verifyLinearization(calls, order, quick, events) === undefined;
      const wrong = holds ? undefined : verifyLinearization(calls, order, model, events);
      if (wrong !== undefined) {
        const why = `The linearization of ${keyName(key)} failed verification: ${wrong}. This is a bug in the checker.`;
        this.#unknown(key, 'crashed-check', why);
        return;
      }
      this.#orders.set(key ?? '', events);
      // The self-check cannot use the result of a custom model, which would keep its order in memory.
      if (kind !== undefined)
        this.#passed.push(this.#discard(key, source, task, keyResult) ?? keyResult);
    }
    this.#bruteForceAgrees(key, task, true);
  }

  /** The positions of a short key take more memory than its operations, and are cheap to compute again. */
  #discard(
    key: KeyName,
    source: CallSource,
    { hasAdd = false }: KeyTask,
    { positions }: KeyResult,
  ): DiscardedKey | undefined {
    if (positions === undefined || positions.n > RECOMPUTE_MAX) return undefined;
    const recompute = (): KeyResult =>
      checkKey(this.#buildTask(key, source.calls, 0, hasAdd) as KeyTask);
    return { size: positions.n, recompute };
  }

  /** With `--verify`, rechecks a small key by brute force and marks it as undecided if the results differ. */
  #bruteForceAgrees(key: KeyName, { calls, model }: KeyTask, valid: boolean): boolean {
    if (this.#request.verify !== true || calls.length > VERIFY_MAX) return true;
    if (bruteForce(calls, model) === valid) return true;
    const why = `Brute force disagrees about ${keyName(key)}. This is a bug in the checker.`;
    this.#unknown(key, 'crashed-check', why);
    return false;
  }

  /** Builds the task for a key, or returns a sentence that explains why no model applies. */
  #buildTask(
    key: KeyName,
    calls: readonly Call[],
    done: number,
    hasAdd: boolean,
  ): KeyTask | string {
    const { algorithm = 'auto', limits = {}, onProgress, verdictOnly } = this.#request;
    const onReached =
      onProgress &&
      (({ at, width }: SearchPosition): void => {
        const event = (calls[at] as Call).invoke.index;
        onProgress({ done, of: this.#parts.length, key, event, width });
      });
    const requestedModel = this.#model;
    const initial = this.#initial;
    if (typeof requestedModel === 'object')
      return {
        calls,
        initial,
        algorithm,
        limits,
        onReached,
        verdictOnly,
        kind: undefined,
        model: requestedModel,
      };
    if (isTxnKind(requestedModel))
      return `The linearizable checker does not apply to ${requestedModel} transactions. Use --checker elle, which checks strict serializability by default.`;
    if (requestedModel !== undefined && !isModelName(requestedModel))
      return `Unknown model "${requestedModel}".`;
    // The operations that a named model does not support have already been removed.
    const found =
      requestedModel === undefined
        ? objectKind(calls, undefined)
        : { kind: kindOfModel(requestedModel) };
    if ('unsupported' in found) return `${capitalize(found.unsupported)}.`;
    const { kind } = found;
    const model =
      kind === 'register'
        ? (modelOfRegister(initial, calls, hasAdd) as Model)
        : builtInModel(kind, calls, initial);
    return { calls, initial, algorithm, limits, onReached, verdictOnly, kind, model, hasAdd };
  }

  #unknown(key: KeyName, reason: UnknownReason, why: string): void {
    this.#sum.undecided.push({ key, reason, why });
  }

  /** Explains why the history could not have exhibited a violation, if that is so. */
  #vacuous(): Undecided | undefined {
    const { operations } = this.#sum;
    if (this.#observed || (typeof this.#model === 'object' && operations > 0)) return undefined;
    const saw = this.#sum.beganEmpty
      ? 'observed anything but nil, which may be the initial value'
      : 'observed a value';
    const why =
      operations === 0
        ? 'The history contains no operations.'
        : `None of the ${operations} operations ${saw}, so no violation could have been detected.`;
    return { reason: 'nothing-to-check', why };
  }
}

/**
 * Partitions a history with a custom model. The history stays whole unless the model assigns every operation to a
 * partition.
 */
function partitionHistory(events: readonly HistoryEvent[], model: Model<unknown>): KeyCalls[] {
  let isWhole = false;
  const parts = pairCalls(events, (invoke) => {
    const name = model.partition?.(toOp({ invoke, end: undefined, call: 0, ret: 0 }));
    isWhole ||= name === undefined;
    return name;
  });
  return isWhole && parts.length > 1 ? pairCalls(events, () => undefined) : parts;
}

function isCounterHistory({ events }: History, parts: readonly KeyCalls[]): boolean {
  // The names are already known, whereas the inference needs another pass over the events.
  if (parts[0]?.names.has('add') !== true) return false;
  const inferred = inferModel(events, undefined);
  return 'model' in inferred && inferred.model === 'counter';
}
