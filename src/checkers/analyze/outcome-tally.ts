/** Counts the outcomes of a history's operations, because a pass says little if hardly any of them succeeded. */
import { count, plural } from '../../base/format.ts';
import { getOrCreate } from '../../base/get-or-create.ts';
import type { Value } from '../../base/operation.ts';
import { isResponse } from '../../base/outcomes.ts';
import type { ColumnarHistory } from '../../history/columnar/columnar-history.ts';
import { FAIL, KEY, KIND, OK, RESULT, STRIDE } from '../../history/columnar/operations.ts';
import { OK as COMMITTED, type Txns, WRITE } from '../../history/columnar/txns.ts';
import { NONE } from '../../history/columnar/values.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { explainWeakness } from '../weak.ts';
import type { CheckResult, OutcomeCounts } from './check-types.ts';

const READS: ReadonlySet<string> = new Set(['read', 'get', 'contains']);
/** The operations whose success proves an update. A delete or a dequeue can succeed without having found anything. */
const UPDATES: ReadonlySet<string> = new Set(
  'update write put cas getset add append enqueue push acquire transfer send'.split(' '),
);

export class OutcomeTally {
  /** Whether a key may lack a response only because the columnar form omits the error of a failed cas. */
  mayLackMismatches = false;
  readonly #byName = new Map<string, OutcomeCounts>();
  #keys = 0;
  #silentKeys = 0;

  /** With `isCasObserved`, every failed cas is a mismatch. */
  addEvents(events: readonly HistoryEvent[], isCasObserved: boolean): this {
    const responded = new Map<HistoryEvent['key'], boolean>();
    const open = new Map<HistoryEvent['process'], OutcomeCounts>();
    for (const event of events) {
      const { type, f, key, process } = event;
      if (type === 'invoke') {
        const counts = this.#counts(f === 'txn' ? classifyTxn(event.value) : f);
        counts.invoked++;
        open.set(process, counts);
      } else if (type === 'ok') (open.get(process) ?? this.#counts(f)).succeeded++;
      if (responded.get(key) === true) continue;
      const isMismatch = type === 'fail' && (event.mismatch ?? (isCasObserved && f === 'cas'));
      responded.set(key, isMismatch || isResponse(f, event));
    }
    for (const isResponsive of responded.values()) this.#addKey(isResponsive);
    return this;
  }

  /** The parts of a history must have different keys. */
  addColumns(
    { operations, operationNames, perKey }: ColumnarHistory,
    isCasObserved: boolean,
  ): void {
    const byKind = new Int32Array(4 * operationNames.length);
    const responded = new Uint8Array(perKey.length);
    const isCas = operationNames.map((f) => f === 'cas');
    for (const [ops] of operations.chunks())
      for (let at = 0; at < ops.length; at += STRIDE) {
        const kind = ops[at + KIND] as number;
        const key = (ops[at + KEY] as number) + 1;
        (byKind[kind] as number)++;
        if ((kind & 3) === OK || ((kind & 3) === FAIL && ops[at + RESULT] !== NONE))
          responded[key] = 1;
        else if ((kind & 3) === FAIL && isCas[kind >> 2] === true && responded[key] !== 1)
          responded[key] = isCasObserved ? 1 : 2;
      }
    byKind.forEach((n, kind) =>
      this.#add(operationNames[kind >> 2] as string, n, (kind & 3) === OK),
    );
    perKey.forEach((n, key) => n > 0 && this.#addKey(responded[key] === 1));
    this.mayLackMismatches ||= responded.includes(2);
  }

  /** The keys of transactions are not counted, because an abort may or may not be a response. */
  addTxns({ n, type, first, end, f }: Txns): this {
    for (let t = 0; t < n; t++) {
      let m = first[t] as number;
      while (m < (end[t] as number) && f[m] !== WRITE) m++;
      this.#add(m < (end[t] as number) ? 'update' : 'read', 1, type[t] === COMMITTED);
    }
    return this;
  }

  get areMostKeysSilent(): boolean {
    return this.#keys > 1 && 2 * this.#silentKeys > this.#keys;
  }

  /** Adds the counts to a result. Unless `mayWeaken` is false, they can also make a pass weak. */
  annotate(result: CheckResult, mayWeaken = true): CheckResult {
    const { verdict } = result;
    const outcomes = sumCounts([...this.#byName.values()]);
    const reasons = this.#listWeaknesses();
    if (verdict.valid !== true || !mayWeaken || reasons.length === 0)
      return { ...result, outcomes };
    if (verdict.weak === true) reasons.push(explainWeakness(verdict));
    return {
      ...result,
      outcomes,
      verdict: { ...verdict, weak: true, weakReason: reasons.join('; ') },
    };
  }

  /** Any unfamiliar operation may be the only update, so each must succeed unless a familiar update did. */
  #listWeaknesses(): string[] {
    const tried = [...this.#byName].filter(([f, { invoked }]) => invoked > 0 && !READS.has(f));
    const failed = new Map(tried.filter(([, { succeeded }]) => succeeded === 0));
    const attempts = plural(sumCounts([...failed.values()]).invoked, 'attempt');
    const reasons: string[] = [];
    if (failed.size > 0 && tried.every(([f]) => failed.has(f) || !UPDATES.has(f)))
      reasons.push(`no ${[...failed.keys()].toSorted().join(' or ')} succeeded in ${attempts}`);
    if (this.areMostKeysSilent)
      reasons.push(`${count(this.#silentKeys)} of ${plural(this.#keys, 'key')} never responded`);
    return reasons;
  }

  #counts(f: string): OutcomeCounts {
    return getOrCreate(this.#byName, f, () => ({ invoked: 0, succeeded: 0 }));
  }

  #add(f: string, n: number, isOk: boolean): void {
    const counts = this.#counts(f);
    counts.invoked += n;
    if (isOk) counts.succeeded += n;
  }

  #addKey(isResponsive: boolean): void {
    this.#keys++;
    if (!isResponsive) this.#silentKeys++;
  }
}

/** Returns the name under which a transaction is counted. It remains `txn` if its micro-operations are unfamiliar. */
function classifyTxn(micros: Value): string {
  const names = Array.isArray(micros) ? (micros as Value[][]).map((micro) => micro?.[0]) : [null];
  if (names.some((f) => f === 'w' || UPDATES.has(f as string))) return 'update';
  return names.every((f) => f === 'r' || f === 'read') ? 'read' : 'txn';
}

function sumCounts(all: readonly OutcomeCounts[]): OutcomeCounts {
  const sum = (field: keyof OutcomeCounts): number => all.reduce((n, each) => n + each[field], 0);
  return { invoked: sum('invoked'), succeeded: sum('succeeded') };
}
