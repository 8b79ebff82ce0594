/** Recognizes a call that returns its rejection, by comparing its result with those of the serial calls that changed the state. */
import { type CompletedCall, nameSequence } from './serial-events.ts';

/** An `unusual` result differs from the successes, but nothing shows that it is a rejection. */
export type ResultKind = 'success' | 'rejection' | 'unusual';

interface Success {
  /** The entries of the form that every success has. */
  readonly required: readonly string[];
  /** The members that any success has. It is undefined if they vary, because their names may then be generated. */
  readonly members: ReadonlySet<string> | undefined;
  readonly mayHaveError: boolean;
}

export class Rejections {
  readonly #successes: ReadonlyMap<string, Success>;
  readonly #ineffective: readonly CompletedCall[];

  /** The arguments are the serial calls that changed the state, and those that did not. */
  constructor(effective: readonly CompletedCall[], ineffective: readonly CompletedCall[] = []) {
    this.#ineffective = ineffective;
    const recorded = effective.filter(({ outcome, form }) => outcome === 'ok' && form);
    const groups = Map.groupBy(recorded, (call) => nameSequence([call]));
    this.#successes = new Map(Array.from(groups, ([name, calls]) => [name, summarize(calls)]));
  }

  /**
   * A result is a rejection if it has an error that no success has, has only null, false or 0, has another member in place of one
   * that every success has, or lacks the same entries as a serial call that had no effect.
   */
  classify(call: CompletedCall): ResultKind {
    const { form, error } = call;
    const name = nameSequence([call]);
    const success = this.#successes.get(name);
    if (form === undefined || success === undefined) return 'success';
    const { required, members, mayHaveError } = success;
    if (error !== undefined && !mayHaveError) return 'rejection';
    const missing = listMissing(required, call);
    const hasFurther = listMembers(call).some((each) => members?.has(each) === false);
    if (missing.length === 0) return hasFurther ? 'unusual' : 'success';
    if (form.length === 0 || (hasFurther && missing.some(isMember))) return 'rejection';
    // A call that reads its row again returns the other call's values if its update was lost, which must not excuse the loss.
    const isKnown = this.#ineffective.some(
      (each) =>
        each.form &&
        nameSequence([each]) === name &&
        listMissing(required, each).join() === missing.join(),
    );
    return isKnown ? 'rejection' : 'unusual';
  }
}

function summarize(calls: readonly CompletedCall[]): Success {
  const members = new Set(calls.flatMap(listMembers));
  const [first] = calls as [CompletedCall];
  const optional = new Set(calls.flatMap((call) => listMissing(first.form ?? [], call)));
  const isStable = calls.every((call) => listMembers(call).length === members.size);
  return {
    required: (first.form ?? []).filter((entry) => !optional.has(entry)),
    members: isStable ? members : undefined,
    mayHaveError: calls.some(({ error }) => error !== undefined),
  };
}

function listMissing(entries: readonly string[], { form }: CompletedCall): string[] {
  const own = new Set(form);
  return entries.filter((entry) => !own.has(entry));
}

function listMembers({ form = [] }: CompletedCall): string[] {
  return form.filter(isMember);
}

function isMember(entry: string): boolean {
  return !entry.includes('=');
}
