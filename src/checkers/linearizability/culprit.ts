/**
 * Finds the culprit: the operation that cannot be linearized and that the user should look at first. For every data
 * type, the history is linearizable until the culprit returns and is not linearizable afterwards.
 */
import { type Call, asUnknown, isCertain } from '../calls.ts';
import type { Model } from '../checker.ts';
import { culpritOf } from './conflict.ts';
import { type Alone, type Evidence, byCall, culpritLast } from './evidence-parts.ts';
import { judgeFrontier } from './frontier/judge.ts';
import { modelTask } from './frontier/model-task.ts';
import { type KeyQuestion, judgeKey } from './judge-key.ts';
import { sentence, stretchSentence } from './sentences.ts';

/** Evidence with more operations than this is left unchanged. */
const FEW = 60;
/** The step limit for the search on each reduced history. */
const STEPS = 20_000;
/** Prefixes are not rechecked for keys with more operations than this. */
const SHORT = 50_000;

/** Moves the culprit to the end of the evidence, and stops marking completed operations as optional. */
export function withCulprit(question: KeyQuestion, evidence: Evidence): Evidence {
  const { alone } = evidence;
  if (alone === undefined || alone.calls.length > FEW) return evidence;
  const at = lastFailure(alone.calls, alone.models);
  return at === undefined ? evidence : asHappened(question, evidence, alone, at);
}

function asHappened(
  { calls }: KeyQuestion,
  evidence: Evidence,
  { calls: small, rows, models, conflict }: Alone,
  at: number,
): Evidence {
  let shown = [...small];
  const known = rows.map((row) => calls[row] as Call);
  const weak = small.flatMap((call, i) =>
    !isCertain(call) && isCertain(known[i] as Call) ? [i] : [],
  );
  // An operation is shown as completed only if the culprit stays the same. If its own cause is missing from the
  // evidence, it would become the culprit itself.
  for (const some of [weak, ...weak.map((i) => [i])]) {
    const more = shown.map((call, i) => (some.includes(i) ? (known[i] as Call) : call));
    if (lastFailure(more, models) === at) shown = more;
  }
  const happened = rows.filter((_, i) => isCertain(shown[i] as Call));
  const strong = byCall([...evidence.strong, ...happened]);
  return {
    ...evidence,
    strong: culpritLast(strong, rows[at]),
    optional: evidence.optional.filter((row) => !strong.includes(row)),
    why: conflict.kind === 'exhausted' ? whyOf(known, at, models.length > 1, calls) : evidence.why,
  };
}

function whyOf(
  known: readonly Call[],
  at: number,
  anyStart: boolean,
  calls: readonly Call[],
): string {
  return anyStart
    ? stretchSentence(known.filter(isCertain), known[at] as Call)
    : sentence(known, { kind: 'exhausted', op: at }, calls);
}

/**
 * Returns the return that no linearization can pass from any initial state, or undefined if some initial state may
 * admit a linearization.
 */
function lastFailure(
  calls: readonly Call[],
  models: readonly Model<unknown>[],
): number | undefined {
  let last: number | undefined;
  for (const model of models) {
    // With `foresee`, the search could fail earlier than the offending return.
    const blind = Object.create(model, { foresee: { value: undefined } }) as Model<unknown>;
    const { answer } = judgeFrontier(modelTask(calls, blind), { limits: { steps: STEPS } });
    if (answer.type !== 'invalid') return undefined;
    const at = culpritOf(calls, answer.conflict);
    if (last === undefined || (calls[at] as Call).ret > (calls[last] as Call).ret) last = at;
  }
  return last;
}

/**
 * Finds the culprit among operations that are invalid only in combination with others. It is the first one whose return
 * makes the prefix non-linearizable. Returns undefined if the prefix was already non-linearizable.
 */
export function culpritAmong(question: KeyQuestion, rows: readonly number[]): number | undefined {
  const { calls } = question;
  if (calls.length > SHORT) return undefined;
  const ret = (row: number): number => (calls[row] as Call).ret;
  const hasNone = (end: number): boolean => {
    const until = calls
      .filter(({ call }) => call < end)
      .map((call) => (call.ret > end ? asUnknown(call) : call));
    return judgeKey({ ...question, calls: until, verdictOnly: true }).answer.type === 'invalid';
  };
  const first = rows.toSorted((x, y) => ret(x) - ret(y)).find((row) => hasNone(ret(row)));
  return first === undefined || hasNone(ret(first) - 1) ? undefined : first;
}
