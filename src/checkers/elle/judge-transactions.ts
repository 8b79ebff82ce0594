/**
 * The verdict on a history of transactions: which of the models asked for are refuted, and by which anomalies. A pass
 * is backed by a serial order that is replayed, and by planted violations that are found.
 */
import { capital, plural } from '../../base/figures.ts';
import type { Value } from '../../base/operation.ts';
import type { History } from '../../history/event.ts';
import { NIL, OK, type TxnKind, type Txns, WRITE } from '../../history/columnar/txns.ts';
import { notJudged } from '../undecided.ts';
import type { Judged as JudgedPart, Verdict } from '../verdict.ts';
import { type Judged, anomaliesAgainst, judge } from './judge.ts';
import { DEFAULT_MODEL, MODEL_NAMES, consistencyOf, modelsAsked, refusal } from './models.ts';
import { fromFirstValue } from './first-value.ts';
import { measurePower } from './power.ts';
import { broken, isStrict, provedPass } from './proved-pass.ts';
import { columnsOf, txnKind } from './txns.ts';
import { verifyAnomalies } from './verify-anomaly.ts';
import type { KeyAssumption } from './version-order.ts';

export interface TransactionsRequest {
  /** `list-append` or `rw-register`. Default: by the micro-operations. */
  readonly kind?: TxnKind | undefined;
  /** Names as in Elle. Default: strict-serializable. */
  readonly consistencyModels?: readonly string[] | undefined;
  /** Initial value of every key. Default: that of the header; else keys begin empty. */
  readonly initial?: Value | undefined;
  /** Keys of registers that begin with a value of their own. */
  readonly initials?: Readonly<Record<string, Value>> | undefined;
  /** Assumptions about each single key. */
  readonly keyAssumptions?: readonly KeyAssumption[] | undefined;
  /** Skip the serial order and the planted violations. */
  readonly verdictOnly?: boolean | undefined;
}

/** Judges a history. Does not throw for one that a reader accepted, else `MalformedHistory`. */
export function judgeTransactions(history: History, request: TransactionsRequest = {}): Verdict {
  const refused = refusedOf(request);
  if (refused !== undefined) return refused;
  const kind = request.kind ?? txnKind(history.events);
  if (kind === undefined)
    return notJudged(
      'nothing-to-check',
      'The history holds no transaction of list-append or rw-register.',
    );
  const { initial = history.header.initial } = request;
  const { consistencyModels = modelsAsked(history.header) } = request;
  return judgeTxns(columnsOf(history.events, kind), { ...request, initial, consistencyModels });
}

/** A model without a rule could never be refuted, so the verdict on it is `unknown`. */
function refusedOf({ consistencyModels = [] }: TransactionsRequest): Verdict | undefined {
  const why = consistencyModels.map(refusal).find((each) => each !== undefined);
  if (why === undefined) return undefined;
  const names = MODEL_NAMES.join(', ');
  return notJudged('not-applicable', `${capital(why)} There are rules for ${names}.`);
}

/** As `judgeTransactions`, for a history in columns. */
export function judgeTxns(recorded: Txns, request: TransactionsRequest = {}): Verdict {
  const refused = refusedOf(request);
  if (refused !== undefined) return refused;
  const { consistencyModels: asked = [DEFAULT_MODEL], keyAssumptions = [], initial } = request;
  const txns = fromFirstValue(recorded, initial ?? null, request.initials);
  if (typeof txns === 'string') return notJudged('not-applicable', txns);
  const judged = judge(txns, keyAssumptions, request.verdictOnly !== true || isStrict(asked));
  const { inference, found } = judged;
  const part: JudgedPart = {
    checker: `${txns.kind}: ${plural(txns.n, 'transaction')}, ${plural(inference.edges.n, 'edge')}`,
    operations: txns.n,
    keys: txns.keyNames.length,
    consistency: consistencyOf(asked, Object.fromEntries(found), keyAssumptions),
  };
  const { twice } = inference.writers;
  if (twice !== undefined)
    return { ...part, valid: 'unknown', reason: 'not-applicable', why: ambiguous(txns, twice) };
  const anomalies = anomaliesAgainst(asked, judged);
  if (anomalies.length > 0) {
    const wrong = verifyAnomalies(txns, anomalies, keyAssumptions);
    if (wrong !== undefined) return broken(part, `The evidence does not hold: ${wrong}.`);
    return { ...part, valid: false, anomalies };
  }
  const vacuous = vacuousBy(judged, asked, keyAssumptions);
  return vacuous === undefined
    ? provedPass(judged, asked, request, part)
    : { ...part, valid: 'unknown', reason: 'nothing-to-check', why: vacuous };
}

/** Two micro-operations wrote the same. */
function ambiguous(txns: Txns, [a, b]: readonly [number, number]): string {
  const events = [a, b].map((m) => txns.invoked[txns.of[m] as number]);
  const value = JSON.stringify(txns.nameOf(txns.v[a] as number));
  const all =
    txns.kind === 'rw-register'
      ? '; --model multi-register judges others, as one linearizable object'
      : '';
  return `The transactions of events ${events.join(' and ')} write the same value ${value} to key ${txns.keyNames[txns.key[a] as number]}: who wrote what cannot be told. Written values must be unique for each key${all}.`;
}

/** Why nothing could have been wrong; undefined: something could have been. */
function vacuousBy(
  { inference: { txns, observed, edges } }: Judged,
  asked: readonly string[],
  keyAssumptions: readonly KeyAssumption[],
): string | undefined {
  const none = `No transaction (of ${txns.n})`;
  if (!observed) return `${none} told what it saw, so nothing could have been wrong.`;
  if (edges.n > 0) return undefined;
  if (!isAnythingThere(txns))
    return `${none} left or saw anything but empty keys, so nothing could have been wrong.`;
  // A transaction without a link to others can still contradict itself, or see what nobody wrote.
  if (measurePower(txns, asked, keyAssumptions).planted > 0) return undefined;
  return `${none} saw or overwrote what another one did, so nothing could have been wrong that ${asked.join(', ')} ${asked.length === 1 ? 'forbids' : 'forbid'}.`;
}

/** Did a committed transaction write, or see a value? */
function isAnythingThere({ f, v, of, type, kind }: Txns): boolean {
  const empty = kind === 'list-append' ? 0 : NIL;
  return f.some((each, m) => type[of[m] as number] === OK && (each === WRITE || v[m] !== empty));
}
