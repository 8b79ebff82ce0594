/**
 * Turns a conflict into an anomaly that a person can verify: a few operations, an explanation, and whether a second
 * checker confirmed it.
 */
import { firstWhere } from '../../base/first-where.ts';
import { type Call, type KeyName, isDefinite, isIndeterminate } from '../calls.ts';
import type { RegisterOp } from '../columns.ts';
import { type ObjectKind, builtInModel } from '../models/models.ts';
import { suspectRows } from '../suspect-rows.ts';
import type { Anomaly } from '../verdict.ts';
import { classifyConflict } from './anomaly-form.ts';
import { describeClientOrders, evidenceFromClientOrder } from './ties/check-tied-key.ts';
import { confirmPositions } from './confirm-positions.ts';
import { confirmInvalid, confirmLockCounts } from './confirm.ts';
import { type Conflict, blamedRows, findCulprit, conflictRows } from './conflict.ts';
import {
  evidenceFromAnyState,
  evidenceFromLockCounts,
  evidenceFromModel,
  evidenceFromStates,
} from './evidence-by-model.ts';
import { listReachableStates } from './frontier/model-task.ts';
import {
  evidenceFromShrinking,
  evidenceFromWindow,
  evidenceFromPrefix,
  createZonesCheck,
} from './register-evidence.ts';
import { culpritAmong, withCulprit } from './culprit.ts';
import { type Evidence, sortByInvocation, culpritLast, plainEvidence } from './evidence-parts.ts';
import {
  type KeyResult,
  type KeyTask,
  MAX_RECHECK_OPERATIONS,
  type PartFailure,
  checkKey,
} from './check-key.ts';
import { describeOperation, explainConflict } from './explain-conflict.ts';
import { rowsWhere } from './mutation.ts';
import { asRegisterCall, selectCalls } from './split.ts';
import { tightenConflict } from './tighten.ts';
import { translateRows } from './weaken.ts';

export function buildAnomaly(
  key: KeyName,
  task: KeyTask,
  keyResult: KeyResult,
  conflict: Conflict,
  crashesNs?: readonly number[],
): Anomaly {
  const { calls } = task;
  const candidateEvidence = findEvidence(task, keyResult, conflict);
  const evidence =
    task.verdictOnly === true ? candidateEvidence : withCulprit(task, candidateEvidence);
  const invocationIndex = (row: number): number => (calls[row] as Call).invoke.index;
  const { form, lost, lastSeenNs } = classifyConflict(task, conflict, evidence, crashesNs) ?? {};
  const loss = lost === undefined ? '' : `The acknowledged ${describeOperation(lost)} was lost. `;
  const cited = [...evidence.strong, ...evidence.optional].map((row) => calls[row] as Call);
  const orders = keyResult.by === 'client-order' ? describeClientOrders(cited) : [];
  return {
    type: 'nonlinearizable',
    ...(form !== undefined && { form }),
    ...(key !== undefined && { key }),
    why: [`${loss}${explainMarked(calls, evidence)}`, ...orders].join(' '),
    operations: evidence.strong.map(invocationIndex),
    optional: evidence.optional.map(invocationIndex),
    detail: {
      algorithm: keyResult.by,
      conflict: conflict.kind,
      confirmed: evidence.confirmed,
      of: calls.length,
      ...(lastSeenNs !== undefined && { lastSeenNs }),
      ...(keyResult.states !== undefined && { states: keyResult.states }),
    },
  };
}

/** A report marks the last operation of the evidence, so the explanation must begin with that one. */
function explainMarked(calls: readonly Call[], { strong, blamed, why }: Evidence): string {
  const marked = strong.at(-1);
  if (marked === undefined || blamed.includes(marked)) return why;
  const opening = explainConflict(calls, { kind: 'exhausted', op: marked });
  return blamed.length === 0 ? opening : `${opening} In particular, ${why}`;
}

function findEvidence(task: KeyTask, keyResult: KeyResult, conflict: Conflict): Evidence {
  if (task.verdictOnly === true) return plainEvidence(task, conflict);
  switch (keyResult.by) {
    case 'zones': {
      const tightConflict =
        conflict.kind === 'interleaved' && keyResult.columns !== undefined
          ? tightenConflict(keyResult.columns, conflict)
          : conflict;
      return (
        evidenceFromShrinking(task, conflictRows(tightConflict), createZonesCheck(task)) ??
        plainEvidence(task, tightConflict)
      );
    }
    case 'chain':
    case 'append-list':
      return evidenceFromPositions(task, keyResult.by === 'chain' ? 'counter' : 'list', conflict);
    case 'bounds': {
      const confirmed = confirmPositions(task.calls, conflict, task.initial, 'counter');
      return { ...plainEvidence(task, conflict), confirmed };
    }
    case 'client-order':
      return evidenceFromClientOrder(task, conflict);
    case 'queue':
    case 'inclusion':
      return evidenceFromRule(task, keyResult, conflict);
    case 'parts':
      return (
        (keyResult.failure && evidenceFromPart(task, keyResult.failure)) ??
        evidenceFromSearch(task, keyResult, conflict)
      );
    case 'backtracking':
    case 'counting':
    case 'matching':
    case 'frontier':
    case 'greedy':
    case 'wgl':
      return evidenceFromSearch(task, keyResult, conflict);
  }
}

/** Returns evidence from a part of the object that is not linearizable on its own. */
function evidenceFromPart(task: KeyTask, failure: PartFailure): Evidence | undefined {
  const part = extractPart(task.calls, failure);
  const model = builtInModel(part.kind, part.calls, part.initial);
  const partTask = { ...task, ...part, model, hasAdd: false, algorithm: 'frontier' as const };
  const keyResult = checkKey(partTask);
  if (keyResult.result.type !== 'invalid') return undefined;
  const candidateEvidence = findEvidence(partTask, keyResult, keyResult.result.conflict);
  const { alone } = candidateEvidence;
  const toKeyRows = (rows: readonly number[]): number[] =>
    rows.map((row) => part.rows[row] as number);
  return {
    ...candidateEvidence,
    strong: toKeyRows(candidateEvidence.strong),
    optional: toKeyRows(candidateEvidence.optional),
    why: explainConflict(task.calls, { kind: 'exhausted', op: failure.op }),
    blamed: [],
    alone: alone && {
      ...translateRows(part.rows, alone),
      unweakened: selectCalls(part.calls, alone.rows),
    },
  };
}

/** Returns a failed part as a history of its own. A long register is reduced to the values in its conflict. */
function extractPart(
  calls: readonly Call[],
  { part, columns, conflict }: PartFailure,
): Pick<KeyTask, 'calls' | 'initial'> & {
  readonly kind: ObjectKind;
  readonly rows: readonly number[];
} {
  const { initial, asRegister } = part;
  if (columns === undefined || asRegister === undefined)
    return {
      kind: 'multi-register',
      initial,
      calls: selectCalls(calls, part.rows),
      rows: [...part.rows],
    };
  const isReducible = columns.n > MAX_RECHECK_OPERATIONS && conflict.kind !== 'exhausted';
  const suspects = isReducible
    ? suspectRows(columns, conflictRows(conflict), MAX_RECHECK_OPERATIONS)
    : undefined;
  const rows = Array.from(suspects ?? columns.row, (row) => part.rows[row] as number);
  const rewritten = selectCalls(calls, rows).map((call) =>
    asRegisterCall(call, asRegister(call) as RegisterOp),
  );
  return { kind: 'register', initial, calls: rewritten, rows };
}

function evidenceFromPositions(
  task: KeyTask,
  kind: 'counter' | 'list',
  conflict: Conflict,
): Evidence {
  const { calls, initial } = task;
  const conflictEvidence = plainEvidence(task, conflict);
  return {
    ...conflictEvidence,
    strong: culpritLast(conflictEvidence.strong, culpritAmong(task, conflictEvidence.strong)),
    confirmed: confirmPositions(calls, conflict, initial, kind),
  };
}

/**
 * Finds evidence for a violation that a search found. The search identifies the first return that no linearization
 * explains, and operations invoked after it matter only if their writes were observed. A short window before that
 * return is usually enough, regardless of the value at its start.
 */
function evidenceFromSearch(task: KeyTask, keyResult: KeyResult, conflict: Conflict): Evidence {
  const { calls, model, kind } = task;
  const by = keyResult.by === 'wgl' ? 'wgl' : 'frontier';
  const culprit = findCulprit(calls, conflict);
  const end = (calls[culprit] as Call).ret;
  const invoked = firstWhere(calls.length, (row) => (calls[row] as Call).call > end);
  const prefixWhere = (predicate: (call: Call) => boolean): number[] =>
    rowsWhere(invoked, (row) => predicate(calls[row] as Call));
  const prefix = calls.slice(0, invoked);
  // Shrinking cannot drop indeterminate operations, and it knows no initial states for a window of a custom model.
  const needsStates = kind === undefined || (kind === 'register' && prefix.some(isIndeterminate));
  const states = needsStates ? listReachableStates(prefix, model) : undefined;
  const impossible = states && evidenceFromStates(task, culprit, states);
  if (impossible !== undefined) return impossible;
  // An add without a result has no columnar form, so a prefix that contains one cannot be shrunk as a register.
  const fromPrefix = (): Evidence | undefined =>
    keyResult.by === 'matching'
      ? undefined
      : evidenceFromPrefix(
          task,
          prefixWhere(() => true),
          by,
        );
  const shrunk =
    kind === 'register' ? (evidenceFromWindow(task, culprit) ?? fromPrefix()) : undefined;
  const candidateEvidence =
    shrunk ??
    evidenceFromAnyState(task, culprit, states) ??
    (invoked > MAX_UNSHRUNK_OPERATIONS ? evidenceFromLockCounts(task, culprit) : undefined) ??
    evidenceFromModel(task, keyResult, conflict);
  if (
    candidateEvidence === undefined &&
    keyResult.by === 'matching' &&
    calls.length > MAX_RECHECK_OPERATIONS
  )
    return evidenceFromPositions(task, 'counter', conflict);
  // If optional operations allow too many orders to confirm the reduced history, confirm the whole history instead.
  const confirmWholeHistory = (): boolean =>
    (kind === 'mutex' && confirmLockCounts(calls, end)) ||
    confirmInvalid(
      calls.filter((call) => isDefinite(call) || isIndeterminate(call)),
      [model],
      by === 'wgl',
    );
  if (candidateEvidence !== undefined)
    return {
      ...candidateEvidence,
      confirmed: candidateEvidence.confirmed || confirmWholeHistory(),
    };
  const strong = prefixWhere(isDefinite);
  const optional = prefixWhere(isIndeterminate);
  return {
    strong: culpritLast(strong.slice(-MAX_UNSHRUNK_OPERATIONS), culprit),
    optional: optional.slice(-MAX_UNSHRUNK_OPERATIONS),
    why: explainConflict(calls, conflict),
    blamed: blamedRows(calls, conflict),
    confirmed: confirmWholeHistory(),
  };
}

/** The number of trailing operations to report if the evidence cannot be shrunk. */
const MAX_UNSHRUNK_OPERATIONS = 60;

/**
 * Finds evidence for a queue or set. The specialized algorithm identifies the operations, and a second checker confirms
 * the conflict on the affected elements.
 */
function evidenceFromRule(task: KeyTask, keyResult: KeyResult, conflict: Conflict): Evidence {
  const conflictEvidence = plainEvidence(task, conflict);
  const shrunkEvidence = evidenceFromModel(task, keyResult, conflict);
  if (shrunkEvidence === undefined) return conflictEvidence;
  const { strong, optional } = shrunkEvidence;
  const required = new Set(conflictEvidence.strong);
  return {
    ...shrunkEvidence,
    ...conflictEvidence,
    strong: culpritLast(
      sortByInvocation([...conflictEvidence.strong, ...strong]),
      conflictEvidence.strong.at(-1),
    ),
    optional: optional.filter((row) => !required.has(row)),
    confirmed: shrunkEvidence.confirmed,
  };
}
