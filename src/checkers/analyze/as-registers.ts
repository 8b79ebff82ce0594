/**
 * Maps the operation names of a columnar history to register operations. `normalizeOperations` does the same for event
 * objects.
 */
import { REGISTER_OPERATIONS } from '../packed-columns.ts';
import { meaningOf, namesNote } from '../../history/normalize/known-names.ts';
import { ANSWER, STRIDE, VALUE } from '../../history/columnar/operations.ts';
import type { PackedHistory } from '../../history/columnar/packed-history.ts';
import { NIL } from '../../history/columnar/values.ts';

/** Returns whether `f` names a register operation. */
export function isOfRegister(f: string): boolean {
  return REGISTER_OPERATIONS.includes(meaningOf(f));
}

/**
 * Returns whether the history only puts and gets strings and no model was specified. Such a history uses `append-kv`,
 * in which an absent value is the empty string.
 */
export function isOnTexts({ headed, textsOnly, words }: PackedHistory, model?: string): boolean {
  return (
    !headed && model === undefined && textsOnly && words.every((f) => f === 'get' || f === 'put')
  );
}

/** Renames the operations to register operations. For `append-kv`, empty strings are replaced with nil in place. */
export function asRegisters(history: PackedHistory, model?: string): PackedHistory {
  if (history.headed) return history;
  if (isOnTexts(history, model)) {
    const empty = history.values.id('');
    for (const [ops] of history.operations.pieces())
      for (let at = 0; at < ops.length; at += STRIDE) {
        if (ops[at + VALUE] === empty) ops[at + VALUE] = NIL;
        if (ops[at + ANSWER] === empty) ops[at + ANSWER] = NIL;
      }
  }
  return { ...history, words: history.words.map(meaningOf) };
}

/** Infers the model from the operation names. */
export function modelOf(history: PackedHistory): string {
  if (isOnTexts(history)) return 'append-kv';
  const isPlain = history.words.map(meaningOf).every((f) => f === 'read' || f === 'write');
  return isPlain ? 'register' : 'cas-register';
}

/** Returns notes about the operations that were renamed. */
export function nameNotes(history: PackedHistory, model?: string): string[] {
  const { words } = history;
  return isOnTexts(history, model) || words.every((f) => meaningOf(f) === f)
    ? []
    : [namesNote(words)];
}
