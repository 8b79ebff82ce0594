/**
 * Maps the operation names of a columnar history to register operations. `normalizeOperations` does the same for event
 * objects.
 */
import { REGISTER_OPERATIONS } from '../split-columns.ts';
import { canonicalName, namesNote } from '../../history/conventions/vocabulary.ts';
import { RESULT, STRIDE, VALUE } from '../../history/columnar/operations.ts';
import type { ColumnarHistory } from '../../history/columnar/columnar-history.ts';
import { NIL } from '../../history/columnar/values.ts';

/** Returns whether `f` names a register operation. */
export function isRegisterOperation(f: string): boolean {
  return REGISTER_OPERATIONS.includes(canonicalName(f));
}

/**
 * Returns whether the history only puts and gets strings and no model was specified. Such a history uses `append-kv`,
 * in which an absent value is the empty string.
 */
export function isStringKv(
  { hasHeader, stringsOnly, operationNames }: ColumnarHistory,
  model?: string,
): boolean {
  return (
    !hasHeader &&
    model === undefined &&
    stringsOnly &&
    operationNames.every((f) => f === 'get' || f === 'put')
  );
}

/** Renames the operations to register operations. For `append-kv`, empty strings are replaced with nil in place. */
export function asRegisters(history: ColumnarHistory, model?: string): ColumnarHistory {
  if (history.hasHeader) return history;
  if (isStringKv(history, model)) {
    const emptyStringId = history.values.id('');
    for (const [ops] of history.operations.chunks())
      for (let at = 0; at < ops.length; at += STRIDE) {
        if (ops[at + VALUE] === emptyStringId) ops[at + VALUE] = NIL;
        if (ops[at + RESULT] === emptyStringId) ops[at + RESULT] = NIL;
      }
  }
  return { ...history, operationNames: history.operationNames.map(canonicalName) };
}

/** Returns the names under which the operations are checked. */
export function asRegisterNames(history: ColumnarHistory, model?: string): Set<string> {
  return new Set(
    history.operationNames.map((f) => (isStringKv(history, model) ? f : canonicalName(f))),
  );
}

/** Infers the model from the operation names. */
export function inferRegisterModel(history: ColumnarHistory): string {
  if (isStringKv(history)) return 'append-kv';
  const isReadWriteOnly = history.operationNames
    .map(canonicalName)
    .every((f) => f === 'read' || f === 'write');
  return isReadWriteOnly ? 'register' : 'cas-register';
}

/** Returns notes about the operations that were renamed. */
export function renameNotes(history: ColumnarHistory, model?: string): string[] {
  const { operationNames } = history;
  return isStringKv(history, model) || operationNames.every((f) => canonicalName(f) === f)
    ? []
    : [namesNote(operationNames)];
}
