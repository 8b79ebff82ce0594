/** Derives the `--map` flag for unfamiliar event types from the way in which they alternate in each process. */
import { shellQuote } from '../../../base/shell-quote.ts';
import { isSuccessWord } from '../../conventions/field-roles.ts';
import type { SourceLocation } from './order-by-time.ts';
import { type ParsedRow, cellText } from './row-record.ts';

const WORDS_MAX = 10;

export class UnknownTypes {
  first: (SourceLocation & { readonly cell: unknown }) | undefined;
  #hasSuccesses = false;
  readonly #open = new Set<unknown>();
  readonly #invocations = new Set<string>();
  readonly #completions = new Set<string>();

  /** `type` is undefined if the word is unfamiliar. */
  observe({ cellOf, text, line }: ParsedRow & SourceLocation, type: string | undefined): void {
    const process = cellOf('process');
    this.#hasSuccesses ||= type === 'ok';
    const isInvocation = type === undefined ? !this.#open.has(process) : type === 'invoke';
    if (isInvocation) this.#open.add(process);
    else this.#open.delete(process);
    if (type !== undefined) return;
    this.first ??= { text, line, cell: cellOf('type') };
    (isInvocation ? this.#invocations : this.#completions).add(cellText(cellOf('type')));
  }

  /** Names a word in the flag only if every completion then follows an invocation. */
  advise(): string {
    const words = this.#invocations.union(this.#completions);
    if (!this.#invocations.isDisjointFrom(this.#completions) || words.size > WORDS_MAX)
      return `Specify what each of ${[...words].slice(0, WORDS_MAX).join(', ')} means, as in --map invoke=WORD,ok=WORD,fail=WORD.`;
    const isOnlyCompletion = this.#completions.size === 1 && !this.#hasSuccesses;
    const isSuccess = (word: string): boolean => isOnlyCompletion || isSuccessWord(word);
    const entries = [...words].map((word) =>
      this.#invocations.has(word) ? `invoke=${word}` : `${isSuccess(word) ? 'ok' : 'TYPE'}=${word}`,
    );
    const placeholder = this.#completions.values().every(isSuccess)
      ? ''
      : ', where TYPE is ok, fail or info';
    return `Specify what it means, as in --map ${shellQuote(entries.join(','))}${placeholder}.`;
  }
}
