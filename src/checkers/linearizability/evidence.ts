/**
 * Turns a conflict into an anomaly that a person can verify: a few operations, an explanation, and whether a second
 * checker confirmed it.
 */
import { type Call, type KeyName, isCertain, isUnknown } from '../calls.ts';
import { builtInModel } from '../models/models.ts';
import type { Anomaly } from '../verdict.ts';
import { confirmPlaces } from './confirm-places.ts';
import { refutedAgain } from './confirm.ts';
import { type Conflict, culpritOf, rowsOf } from './conflict.ts';
import { fromAnyStart, fromModel } from './evidence-by-model.ts';
import { fromShrinking, fromStretch, fromWhole, zones } from './evidence-of-register.ts';
import { culpritAmong, withCulprit } from './culprit.ts';
import { type Evidence, byCall, culpritLast, plain } from './evidence-parts.ts';
import { type KeyAnswer, type KeyQuestion, judgeKey } from './judge-key.ts';
import { sentence } from './sentences.ts';
import { partsOfObject } from './split.ts';
import { tightened } from './tighten.ts';
import { inRowsOf } from './weaken.ts';

export function anomalyOf(
  key: KeyName,
  question: KeyQuestion,
  judged: KeyAnswer,
  conflict: Conflict,
): Anomaly {
  const { calls } = question;
  const found = evidenceOf(question, judged, conflict);
  const evidence = question.verdictOnly === true ? found : withCulprit(question, found);
  const index = (row: number): number => (calls[row] as Call).invoke.index;
  return {
    type: 'nonlinearizable',
    ...(key !== undefined && { key }),
    why: evidence.why,
    operations: evidence.strong.map(index),
    optional: evidence.optional.map(index),
    detail: {
      algorithm: judged.by,
      conflict: conflict.kind,
      confirmed: evidence.confirmed,
      of: calls.length,
      ...(judged.states !== undefined && { states: judged.states }),
    },
  };
}

function evidenceOf(question: KeyQuestion, judged: KeyAnswer, conflict: Conflict): Evidence {
  if (question.verdictOnly === true) return plain(question, conflict);
  switch (judged.by) {
    case 'zones': {
      const near =
        conflict.kind === 'interleaved' && judged.columns !== undefined
          ? tightened(judged.columns, conflict)
          : conflict;
      return (
        fromShrinking(question, rowsOf(near), (calls) => zones(calls, question)) ??
        plain(question, near)
      );
    }
    case 'chain':
    case 'append-list':
      return fromPlaces(question, judged.by === 'chain' ? 'counter' : 'list', conflict);
    case 'queue':
    case 'inclusion':
      return fromRule(question, judged, conflict);
    case 'parts':
      return fromPart(question, conflict) ?? fromSearch(question, judged, conflict);
    case 'matching':
    case 'frontier':
    case 'wgl':
      return fromSearch(question, judged, conflict);
  }
}

/** Returns evidence from a part of the object that is not linearizable on its own. */
function fromPart(question: KeyQuestion, conflict: Conflict): Evidence | undefined {
  const { calls, kind, initial } = question;
  const culprit = culpritOf(calls, conflict);
  const parts = kind && partsOfObject(kind, calls, initial);
  const part = parts?.find(({ rows }) => rows.includes(culprit));
  if (part === undefined) return undefined;
  const model = builtInModel(part.kind, part.calls, part.initial);
  const alone = { ...question, ...part, model, algorithm: 'frontier' as const };
  const judged = judgeKey(alone);
  if (judged.answer.type !== 'invalid') return undefined;
  const found = evidenceOf(alone, judged, judged.answer.conflict);
  const out = (rows: readonly number[]): number[] => rows.map((row) => part.rows[row] as number);
  return {
    ...found,
    strong: out(found.strong),
    optional: out(found.optional),
    why: sentence(calls, conflict),
    alone: found.alone && inRowsOf(part.rows, found.alone),
  };
}

function fromPlaces(question: KeyQuestion, kind: 'counter' | 'list', conflict: Conflict): Evidence {
  const { calls, initial } = question;
  const rule = plain(question, conflict);
  return {
    ...rule,
    strong: culpritLast(rule.strong, culpritAmong(question, rule.strong)),
    confirmed: confirmPlaces(calls, conflict, initial, kind),
  };
}

/**
 * The search yields the first return that cannot be passed. Operations invoked after it matter only if their writes
 * were observed. A short window before that return is usually enough, regardless of the value at its start.
 */
function fromSearch(question: KeyQuestion, judged: KeyAnswer, conflict: Conflict): Evidence {
  const { calls, model, kind } = question;
  const by = judged.by === 'wgl' ? 'wgl' : 'frontier';
  const culprit = culpritOf(calls, conflict);
  const end = (calls[culprit] as Call).ret;
  const prefix = calls.flatMap((call, row) => (call.call < end ? [row] : []));
  const shrunk =
    kind === 'register'
      ? (fromStretch(question, culprit) ?? fromWhole(question, prefix, by))
      : undefined;
  const found = shrunk ?? fromAnyStart(question, culprit) ?? fromModel(question, judged, conflict);
  // If optional operations allow too many orders to confirm the reduced history, confirm the whole history instead.
  const happened = calls.filter((call) => isCertain(call) || isUnknown(call));
  const whole = (): boolean => refutedAgain(happened, [model], by === 'wgl');
  if (found !== undefined) return { ...found, confirmed: found.confirmed || whole() };
  const strong = prefix.filter((row) => isCertain(calls[row] as Call));
  const optional = prefix.filter((row) => isUnknown(calls[row] as Call));
  return {
    strong: culpritLast(strong.slice(-WINDOW), culprit),
    optional: optional.slice(-WINDOW),
    why: sentence(calls, conflict),
    confirmed: whole(),
  };
}

/** The number of trailing operations to report if the evidence cannot be shrunk. */
const WINDOW = 60;

/**
 * For queues and sets, the rule identifies the operations, and a second checker confirms the conflict on the affected
 * elements.
 */
function fromRule(question: KeyQuestion, judged: KeyAnswer, conflict: Conflict): Evidence {
  const rule = plain(question, conflict);
  const small = fromModel(question, judged, conflict);
  if (small === undefined) return rule;
  const { strong, optional } = small;
  return {
    ...small,
    ...rule,
    strong: culpritLast(byCall([...rule.strong, ...strong]), rule.strong.at(-1)),
    optional: optional.filter((row) => !rule.strong.includes(row)),
    confirmed: small.confirmed,
  };
}
