/**
 * Accounts for the fields outside the operations. One that states the initial value is used. Any other that may be an
 * initial or a final value is a question for the reading, so it matters only if it changes the verdict.
 */
import type { Value } from '../../../base/operation.ts';
import { shellQuote } from '../../../base/shell-quote.ts';
import { isEmpty } from '../../../history/conventions/field-roles.ts';
import {
  MENTIONED_INITIAL,
  type OuterField,
  outerRoleOf,
} from '../../../history/conventions/outer-fields.ts';
import { canonicalName } from '../../../history/conventions/vocabulary.ts';
import type { History, HistoryEvent } from '../../../history/event.ts';
import type { ReadHistory } from '../../../history/history-parser.ts';
import { cellText } from '../../../history/import/rows/row-record.ts';
import { type Initials, keysOf } from '../../../history/initial-writes.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { itemsOf } from '../../../history/written.ts';
import type { CheckJob } from '../check-types.ts';
import type { Reading } from '../reading.ts';
import { isPath } from '../user-modules.ts';

interface Candidate {
  readonly name: string;
  readonly role: ReturnType<typeof outerRoleOf>;
  readonly value: Value;
  /** The values of the history's keys, if the field is a map of them. */
  readonly byKey?: Initials;
}

const ALLOWED = ['ignore', 'initial', 'final'];

/** A document that was flattened to a table repeats its outer fields in every row. */
export function listOuterFields({ history, outerFields = [] }: ReadHistory): OuterField[] {
  const repeated = Object.entries(history.events[0]?.fields ?? {})
    .filter(([name]) => outerRoleOf(name) === 'initial')
    .map(([, value]): OuterField => [MENTIONED_INITIAL, value as Value]);
  return [...outerFields, ...repeated];
}

/** Returns the job with the initial values of this reading, and the history with the reads of its final values. */
export function accountForOuterFields(
  fields: readonly OuterField[],
  recorded: History,
  original: CheckJob,
  reading: Reading,
): { job: CheckJob; history: History; notes: string[] } {
  let job = original;
  let history = recorded;
  if (fields.length === 0) return { job, history, notes: [] };
  const data = surveyData(history);
  const ignored = job.map?.['ignore']?.split(',') ?? [];
  // Beside an end, a start is a time.
  if (fields.some(([name]) => /^(?:end|finish|duration)/i.test(name))) ignored.push('start');
  const all = fields
    .flatMap((field) => listCandidates(field, data))
    .filter(({ name }) => !ignored.includes(name));
  const stated = all.filter(({ role }) => role === 'initial');
  const candidates = all.filter(({ name }) => name !== MENTIONED_INITIAL || stated.length === 0);
  // Several files or fields may state the same value.
  const isStated = new Set(stated.map(({ value }) => cellText(value))).size === 1;
  const notes: string[] = [];
  const unused = new Set<string>();
  for (const candidate of candidates.toSorted((a, b) => rank(a) - rank(b))) {
    const { name, role, value, byKey } = candidate;
    const hasInitial = job.initials !== undefined || job.request.initial !== undefined;
    const fits = fitsData(candidate, data);
    const isElements = role === 'initial' && data.takesElements && !byKey && Array.isArray(value);
    const isApplicable = data.isRegister || (isElements && job.request.checkers === undefined);
    if (role === 'initial' && isStated && hasInitial && job !== original) continue;
    let answers = ['ignore'];
    if (!isApplicable || isPath(job.model ?? ''))
      reportInapplicable(candidate, history, data, reading);
    else if (role === 'final') answers = fits ? ['ignore', 'final'] : answers;
    else if (role === 'initial' && !hasInitial)
      answers = isStated && (fits || isElements) ? ['initial'] : ['ignore', 'initial'];
    else if (fits && !hasInitial && value !== null) answers = ['ignore', 'initial'];
    // No reading applies a value of another shape, or a second one, although it may explain a read.
    const isLost = role === 'initial' && (hasInitial ? job !== original : !fits && !isElements);
    if (
      isLost &&
      isApplicable &&
      isUnwritten(value, data) &&
      reading.assumed(name, ALLOWED) === undefined
    )
      reading.doubts.push(describeInapplicable(name));
    const answer = reading.choose({ id: name, answers, allowed: ALLOWED });
    if (answer === 'final') history = withFinalReads(history, candidate, data);
    else if (answer === 'initial') {
      job = byKey
        ? { ...job, initials: byKey }
        : { ...job, request: { ...job.request, initial: value } };
      notes.push(
        `initial value: ${abbreviate(byKey ?? value)} (from the field ${name}; override with --init)`,
      );
    } else if (value !== null) unused.add(name);
  }
  if (unused.size > 0)
    notes.push(`not interpreted outside the operations: ${[...unused].slice(0, 10).join(', ')}`);
  return { job, history, notes };
}

function fitsData({ role, value, byKey }: Candidate, data: Data): boolean {
  const values = byKey === undefined ? [value] : Object.values(byKey);
  // The checker of transactions can start lists only per key, and cannot take a value that is also written.
  if (data.names.has('txn') && role === undefined) {
    if (data.types.has('object')) return byKey !== undefined && values.every(Array.isArray);
    if (values.some((x) => data.writtenByTxns.has(x))) return false;
  }
  return values.every((x) => x === null || data.types.has(typeOf(x)));
}

/** Returns whether a value, at any depth, holds one that was read but never written. */
function isUnwritten(value: Value, data: Data): boolean {
  if (Array.isArray(value)) return value.some((item: Value) => isUnwritten(item, data));
  return value !== null && data.unwritten.has(cellText(value));
}

function rank({ role }: Candidate): number {
  return role === 'initial' ? 0 : 1;
}

function abbreviate(x: unknown): string {
  return JSON.stringify(x).slice(0, 60);
}

interface Data {
  readonly keys: ReadonlyMap<string, number | string>;
  /** The types and the texts of the values that the operations write or return. */
  readonly types: ReadonlySet<string>;
  readonly texts: ReadonlySet<string>;
  /** The texts of the values that only completions have. */
  readonly unwritten: ReadonlySet<string>;
  readonly names: ReadonlySet<string>;
  readonly writtenByTxns: ReadonlySet<Value | undefined>;
  /** Whether the objects are registers or counters. */
  readonly isRegister: boolean;
  /** Whether they are collections with a model. The checkers for final reads and brokers take no initial elements. */
  readonly takesElements: boolean;
}

function surveyData(history: History): Data {
  const survey = surveyEvents(history.events);
  const names = new Set([...survey.names].map(canonicalName));
  const values = history.events.flatMap(listValues);
  const types = new Set(values.filter((x) => x !== null).map(typeOf));
  if (names.has('add')) types.add('number');
  const isCollection = (names.has('add') || names.has('append')) && types.has('object');
  const isRegister =
    !isCollection &&
    [...names].every((f) => /^(?:read|write|cas\w*|getset|add|delete|txn|(?:get)?append)$/.test(f));
  const texts = new Set(values.flatMap((x) => [x, ...itemsOf(x)]).map(cellText));
  const invocations = history.events.filter(({ type }) => type === 'invoke');
  const unwritten = texts.difference(new Set(invocations.flatMap(listValues).map(cellText)));
  const micros = history.events.flatMap(({ f, value }) =>
    f === 'txn' ? itemsOf(value).map(itemsOf) : [],
  );
  const writtenByTxns = new Set(micros.filter(([f]) => f === 'w').map((micro) => micro[2]));
  const isModeled = [...names].every((f) =>
    /^(?:read|add|remove|contains|append|(?:en|de)queue|push|pop)$/.test(f),
  );
  const takesElements = isModeled && !survey.hasRareField && survey.hasOnlySuccesses;
  return {
    keys: keysOf(history),
    types,
    texts,
    unwritten,
    names,
    writtenByTxns,
    isRegister,
    takesElements,
  };
}

function listValues({ f, value, result = null }: HistoryEvent): readonly Value[] {
  if (f === 'txn') return itemsOf(value).map((micro) => itemsOf(micro)[2] ?? null);
  return canonicalName(f) === 'cas' ? itemsOf(value) : [value, result];
}

function typeOf(value: Value): string {
  return typeof value === 'string' && /^-?[\d.]+$/.test(value) ? 'number' : typeof value;
}

/** Descends into a map unless it has the history's keys. Metadata may still contain an initial value, or one that explains a read. */
function listCandidates([name, value]: OuterField, data: Data): Candidate[] {
  const role = outerRoleOf(name);
  const entries = itemsOf(value).map((item) => asEntry(itemsOf(item)));
  if (entries.length === 0 || !entries.every((entry) => entry !== undefined))
    return role === 'metadata' ? [] : [{ name, role, value: withoutPlaceholder(value, data) }];
  const known = entries.filter(([key]) => data.keys.has(key));
  const mayExplain = (x: Value): boolean => !data.names.has('add') && isUnwritten(x, data);
  if (
    known.length > 0 &&
    (role !== 'metadata' || known.some(([, x]) => !Array.isArray(x) && mayExplain(x)))
  ) {
    const byKey = known.map(([key, x]) => [key, withoutPlaceholder(x, data)] as const);
    return [{ name, role, value, byKey: Object.fromEntries(byKey.filter(([, x]) => x !== null)) }];
  }
  if (role !== 'metadata' && data.types.has('object') && !data.names.has('txn'))
    return [{ name, role, value }];
  return entries
    .flatMap(([inner, x]) => listCandidates([`${name}.${inner}`, x], data))
    .filter((inner) => role !== 'metadata' || inner.role === 'initial' || mayExplain(inner.value));
}

/** Converts `["x", 1]` or `{"key": "x", "value": 1}` to an entry of a map. */
function asEntry(items: readonly Value[]): [string, Value] | undefined {
  const [first = null, second] = items;
  if (second === undefined || items.length > 2) return undefined;
  if (!Array.isArray(first)) return [cellText(first), second];
  const pairs = items.map(itemsOf);
  const at = pairs.findIndex(([name]) => /^(?:k|key|name)$/.test(cellText(name)));
  return at === -1 ? undefined : [cellText(pairs[at]?.[1]), pairs[1 - at]?.[1] ?? null];
}

/** A word such as `none`, or an empty list, stands for an absent value unless the operations have it too. */
function withoutPlaceholder(value: Value, { texts }: Data): Value {
  const isAbsent = isEmpty(value) || /^(?:empty|absent|unset|unlocked|free)$/.test(cellText(value));
  return typeof value !== 'number' && isAbsent && !texts.has(cellText(value)) ? null : value;
}

/** Locks, custom models and most property checkers have a fixed initial state, so no reading can try another one. */
function reportInapplicable(
  { name, role, value, byKey }: Candidate,
  history: History,
  data: Data,
  reading: Reading,
): void {
  const isBank = data.names.has('transfer');
  if (isBank && hasTotal(history, value)) return;
  const values = byKey === undefined ? [value] : Object.values(byKey);
  const isStated = role === 'initial' && !values.every(isEmpty);
  const isObserved = values.flatMap(itemsOf).some((x) => data.texts.has(cellText(x)));
  if (!isStated && (role !== undefined || !isObserved)) return;
  if (reading.assumed(name, ['ignore']) !== undefined) return;
  const why = describeInapplicable(name);
  if (isStated) reading.gaps.push(why);
  // The total of a bank is constant whatever its initial balances are.
  if (!isBank) reading.doubts.push(why);
}

function describeInapplicable(name: string): string {
  return `the field ${name} may be the initial state, which hermes cannot apply to these operations. Record it as operations, or use --assume ${shellQuote(`${name}=ignore`)}.`;
}

/** Returns whether a bank's first read has the total that the balances, a balance per account or a total imply. */
function hasTotal({ events }: History, initial: Value): boolean {
  const sum = (balances: Value | undefined): number =>
    itemsOf(balances).reduce<number>((total, x) => total + Number(itemsOf(x)[1] ?? x), 0);
  const read = events.find(({ type, f }) => type === 'ok' && f !== 'transfer')?.value;
  return [sum(initial), initial, Number(initial) * itemsOf(read).length].includes(sum(read));
}

function withFinalReads(history: History, { value, byKey }: Candidate, data: Data): History {
  const events = [...history.events];
  const keys = data.keys.size === 0 ? [undefined] : [...data.keys.values()];
  const f = data.names.has('txn')
    ? 'txn'
    : (events.find((e) => canonicalName(e.f) === 'read')?.f ?? 'read');
  for (const key of keys) {
    const final = byKey === undefined ? value : byKey[String(key)];
    if (final === undefined) continue;
    for (const [type, result] of [
      ['invoke', null],
      ['ok', final],
    ] as const) {
      const { index, time } = events.at(-1) as HistoryEvent;
      const read =
        f === 'txn'
          ? { value: [['r', key ?? 0, result]] }
          : { ...(key !== undefined && { key }), value: result };
      events.push({ index: index + 1, time, process: 'final value', type, f, ...read });
    }
  }
  return { ...history, events };
}
