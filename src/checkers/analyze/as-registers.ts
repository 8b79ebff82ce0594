/** A packed history whose operations have other names, as one of registers. `inPlainWords` does it for events. */
import { REGISTER_OPERATIONS } from '../packed-columns.ts';
import { meaningOf, namesNote } from '../../history/normalize/known-names.ts';
import { ANSWER, STRIDE, VALUE } from '../../history/columnar/operations.ts';
import type { PackedHistory } from '../../history/columnar/packed-history.ts';
import { NIL } from '../../history/columnar/values.ts';

/** Is an operation of that name one of a register? */
export function isOfRegister(f: string): boolean {
  return REGISTER_OPERATIONS.includes(meaningOf(f));
}

/** Are texts put and got, and did nobody name a model? That is `append-kv`, where nothing is the empty text. */
export function isOnTexts({ headed, textsOnly, words }: PackedHistory, model?: string): boolean {
  return (
    !headed && model === undefined && textsOnly && words.every((f) => f === 'get' || f === 'put')
  );
}

/** With the names of registers. Empty texts of `append-kv` become nil where they stand. */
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

/** The model that fits the operations. */
export function modelOf(history: PackedHistory): string {
  if (isOnTexts(history)) return 'append-kv';
  const isPlain = history.words.map(meaningOf).every((f) => f === 'read' || f === 'write');
  return isPlain ? 'register' : 'cas-register';
}

/** What there is to say of the names. */
export function nameNotes(history: PackedHistory, model?: string): string[] {
  const { words } = history;
  return isOnTexts(history, model) || words.every((f) => meaningOf(f) === f)
    ? []
    : [namesNote(words)];
}
