/**
 * A reading is one way to understand a file from another tool. Any step that would have to guess asks the reading
 * instead, and the file is checked again with the other answers, so that no verdict rests on a guess.
 */
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import type { ReaderQuestion } from '../../history/formats/record-sink.ts';
import type { ReadOptions } from '../../history/read.ts';
import type { Verdict } from '../verdict.ts';
import type { Assumptions, CheckResult } from './check-types.ts';

interface Question<T extends string> {
  /** The name under which `--assume` answers the question. */
  readonly id: string;
  /** The plausible answers. */
  readonly answers: readonly T[];
  /** Set if a history that is valid with the first answer is also valid with the second. */
  readonly isStrictFirst?: boolean;
  /** Set if the first answer is so usual that only `stricter` ones are tried if the history is valid with it. */
  readonly isUsualFirst?: boolean;
  /** The answers that only add constraints to the first, so that their anomalies are the least certain. */
  readonly stricter?: readonly string[];
  /** The answer whose anomaly is shown if every reading has one. By default, it is the last. */
  readonly likely?: string;
  /** Returns the flag that selects an answer, if there is a more usual one than `--assume`. */
  readonly flag?: (answer: T) => string | undefined;
  /** The answers that `--assume` accepts, if there are more than the plausible ones. */
  readonly allowed?: readonly T[];
}

interface Choice extends Omit<Question<string>, 'flag'> {
  readonly answer: string;
  /** The flag that selects the answer. */
  readonly selector: string;
}

export class Reading {
  /** The questions that had several plausible answers, with the answer of this reading and its flag. */
  readonly choices = new Map<string, Choice>();
  /** Short statements of how fields and outcomes were understood. */
  readonly facts = new Set<string>();
  /** The parts of the file that were not understood, which rule out a pass. Each is a clause followed by advice. */
  readonly gaps: string[] = [];
  /** The same for the parts that rule out only an anomaly. */
  readonly doubts: string[] = [];
  /** The `--map` roles that the gaps suggest for each uninterpreted field, with the most likely one first. */
  readonly advice = new Map<string, readonly string[]>();
  readonly usedAssumptions = new Set<string>();
  readonly answers: Assumptions;
  readonly #assumptions: Assumptions;

  /** `assumptions` come from the user, and `answers` select a reading other than the first. */
  constructor(assumptions: Assumptions = {}, answers: Assumptions = {}) {
    this.#assumptions = assumptions;
    this.answers = answers;
  }

  /** Returns the user's answer to a question, whose name may omit its first parts, as in `Ok:false` for `get:Ok:false`. */
  assumed<T extends string>(id: string, allowed: readonly T[]): T | undefined {
    const names = Object.keys(this.#assumptions).filter((name) => `:${id}`.endsWith(`:${name}`));
    const [name] = names.toSorted((a, b) => b.length - a.length);
    if (name === undefined) return undefined;
    for (const each of names) this.usedAssumptions.add(each);
    const answer = this.#assumptions[name] as T;
    if (allowed.includes(answer)) return answer;
    throw new UserError(`--assume ${name}=${answer}: expected one of ${allowed.join(', ')}.`);
  }

  choose<T extends string>(question: Question<T>): T {
    const { id, answers, allowed = answers, flag } = question;
    const assumed = this.assumed(id, allowed);
    if (assumed !== undefined || answers.length === 1) return assumed ?? (answers[0] as T);
    const answer = answers.find((each) => each === this.answers[id]) ?? (answers[0] as T);
    const selector = flag?.(answer) ?? `--assume ${shellQuote(`${id}=${answer}`)}`;
    this.choices.set(id, { ...question, answer, selector });
    return answer;
  }
}

export function formatRoles(name: string, [role, ...others]: readonly string[]): string {
  if (role === undefined) return 'record its meaning in the standard fields';
  const further = others.length > 0 ? ` (or ${others.join(', ')})` : '';
  return `state its role, as in --map ${shellQuote(`${role}=${name}`)}${further}`;
}

interface CheckedReading {
  readonly reading: Reading;
  readonly result: CheckResult;
}

const READINGS_MAX = 32;

/** Checks every plausible reading. Returns the result of the last, most lenient one if they agree. */
export async function checkReadings(
  assumptions: Assumptions | undefined,
  check: (reading: Reading) => Promise<CheckResult>,
): Promise<CheckResult> {
  const pending: Assumptions[] = [{}];
  const checked: CheckedReading[] = [];
  for (const answers of pending) {
    if (checked.length === READINGS_MAX) break;
    const reading = new Reading(assumptions, answers);
    const result = await check(reading);
    checked.push({ reading, result });
    pending.push(...alternatives(reading, result.verdict));
  }
  const unused = Object.keys(assumptions ?? {}).find((name) =>
    checked.every(({ reading }) => !reading.usedAssumptions.has(name)),
  );
  if (unused !== undefined)
    throw new UserError(`--assume ${unused}: the history has no such outcome or question.`);
  const relevant = checked.filter((each) => !checked.some((other) => refutes(other, each)));
  const lenient = relevant.findLast(({ reading }) =>
    reading.choices
      .values()
      .every(
        ({ answer, stricter = [], likely = answer }) =>
          answer === likely && !stricter.includes(answer),
      ),
  );
  const [first, last] = [checked[0], lenient ?? relevant[0]] as [CheckedReading, CheckedReading];
  const usual = relevant[0] as CheckedReading;
  const { valid } = usual.result.verdict;
  const agree = relevant.every(({ result }) => result.verdict.valid === valid);
  const isDecided = agree && checked.length === pending.length;
  // If the readings disagree, a gap in the usual one comes first, because closing it may change all their verdicts.
  const why = isDecided
    ? explainGap(usual.result.verdict, checked)
    : explainGap(first.result.verdict, [first]);
  if (why !== undefined) return asAmbiguous(first.result, why);
  if (isDecided) {
    const { reading, result } = valid === false ? last : first;
    if (reading.choices.size === 0) return result;
    const summary = `${result.reading}; all readings agree`;
    return { ...result, reading: summary, answers: reading.answers };
  }
  const outcomes = checked.map(({ reading, result }) => {
    const flags = new Set([...reading.choices.values()].map(({ selector }) => selector));
    return `${nameVerdict(result.verdict)} with ${[...flags].slice(0, 4).join(' ')}${flags.size > 4 ? ' …' : ''}`;
  });
  const more = pending.length > checked.length ? '; further readings were not checked' : '';
  // A reading may itself depend on an assumption, which the user then needs too.
  const [nested = ''] = checked.flatMap(({ result: { verdict } }) =>
    verdict.valid === 'unknown' && verdict.reason === 'ambiguous' ? ` ${verdict.why}` : [],
  );
  return asAmbiguous(
    first.result,
    `The file has several plausible readings. The history is ${outcomes.join('; ')}${more}.${nested}`,
  );
}

/** Returns whether the anomaly of one reading also holds for a stricter one, whose search reached a limit. */
function refutes(lenient: CheckedReading, strict: CheckedReading): boolean {
  const { verdict } = strict.result;
  const gaveUp = verdict.valid === 'unknown' && ['budget', 'memory'].includes(verdict.reason);
  if (!gaveUp || lenient.result.verdict.valid !== false) return false;
  return strict.reading.choices.values().every(({ id, answer, answers, isStrictFirst }) => {
    const other = lenient.reading.choices.get(id)?.answer ?? answer;
    return other === answer || (isStrictFirst === true && answer === answers[0]);
  });
}

export function nameVerdict({ valid }: Verdict): string {
  return { true: 'valid', false: 'invalid', unknown: 'unknown' }[`${valid}`];
}

/** Returns why a verdict does not hold, if it depends on a part of the file that was not understood. */
function explainGap(
  verdict: Verdict,
  checked: readonly { reading: Reading }[],
): string | undefined {
  const [doubt] = checked.flatMap(({ reading }) => reading.doubts);
  if (verdict.valid === false) return doubt && `An anomaly was found, but ${doubt}`;
  // Without a field that was not understood, operations may be indeterminate or lack an argument.
  if (
    verdict.valid === 'unknown' &&
    !['nothing-to-check', 'not-applicable'].includes(verdict.reason)
  )
    return undefined;
  const [gap] = checked.flatMap(({ reading }) => reading.gaps);
  return gap && `No anomaly was found, but ${gap}`;
}

/**
 * Returns the answers of the readings that branch off from this one. The questions whose answers are ordered by
 * strictness change together, because the strictest and the most lenient reading bound all others.
 */
function alternatives({ choices, answers }: Reading, { valid }: Verdict): Assumptions[] {
  const open = [...choices.values()].filter(({ id }) => !Object.hasOwn(answers, id));
  const fixed = { ...answers };
  const branches: Assumptions[] = [];
  for (const { id, answer, answers: all, isStrictFirst, isUsualFirst, stricter } of open) {
    const isSettled = isUsualFirst === true && valid === true;
    const others = all.slice(1).filter((other) => !isSettled || stricter?.includes(other));
    if (isStrictFirst === true || others.length === 0) continue;
    branches.push(...others.map((other) => ({ ...fixed, [id]: other })));
    fixed[id] = answer;
  }
  const lenient = open.flatMap(({ id, answers: all, isStrictFirst }) =>
    isStrictFirst === true && valid !== true ? [[id, all.at(-1) as string] as const] : [],
  );
  return lenient.length > 0
    ? [{ ...fixed, ...Object.fromEntries(lenient) }, ...branches]
    : branches;
}

/** Replaces the verdict of a result, and drops its evidence. */
export function asAmbiguous(result: CheckResult, why: string): CheckResult {
  const { checker, operations, keys, checkMs = 0 } = result.verdict;
  return {
    ...result,
    verdict: { checker, operations, keys, checkMs, valid: 'unknown', reason: 'ambiguous', why },
    shown: { ...result.shown, events: [] },
  };
}

function describeQuestion(question: ReaderQuestion): Question<string> {
  if (question.id === 'read:response')
    return { ...question, allowed: ['result', 'value'], isUsualFirst: true };
  if (question.id === 'tick-order')
    return { ...question, allowed: ['rows', 'any'], isStrictFirst: true };
  const isStrictFirst = question.answers[0] === 'sequential';
  return {
    ...question,
    allowed: ['overlap', 'sequential'],
    stricter: ['sequential'],
    isStrictFirst,
  };
}

/** Returns the options with which the reader leaves its questions to a reading. */
export function readerChoices(
  reading: Reading,
): Pick<ReadOptions, 'chooseOrder' | 'chooseReading'> {
  return {
    chooseOrder: () => reading.choose({ id: 'order', answers: ['lines', 'time'] }),
    chooseReading: (question) => reading.choose(describeQuestion(question)),
  };
}
