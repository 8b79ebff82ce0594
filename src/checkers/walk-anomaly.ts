/**
 * Builds the step-by-step walkthrough of an anomaly. It covers all operations on the key, or only the evidence if the
 * key is too large or the walk gets stuck elsewhere. A walk that gets stuck is itself a proof.
 */
import { truncate } from '../base/truncate.ts';
import type { Value } from '../base/operation.ts';
import { type Call, isIndeterminate, toOp } from './calls.ts';
import type { Model } from './checker.ts';
import { containsAdd } from './columns.ts';
import { findUnsoundReduction } from './linearizability/confirm.ts';
import { makeBlind, makeOptional, replacedValues } from './linearizability/weaken.ts';
import { type ObjectKind, builtInModel, isModelName, objectKind } from './models/models.ts';
import { type Stack, elementsOfStack } from './models/stack.ts';
import { registerModel } from './models/register.ts';
import { type Interpretation, interpretCalls } from './interpretation.ts';
import type { Anomaly } from './verdict.ts';
import { type Walk, walk } from './walk.ts';

/** The settings with which the history was checked. */
export interface CheckSettings extends Interpretation {
  /** A model or the name of a built-in one. By default it is inferred from the operations. */
  readonly model?: string | Model | undefined;
  readonly initial?: Value | undefined;
}

/** A walk, and whether it covers the whole key or only the evidence. */
export interface AnomalyWalk extends Walk {
  readonly through: 'key' | 'evidence';
}

/** For a key with more operations than this, only the evidence is walked. */
const WHOLE_MAX = 20_000;

/**
 * `recorded` must hold every operation of the history in order, with ranks over the whole history. Returns undefined
 * for other anomaly types or if no short walk exists. Never throws.
 */
export function walkAnomaly(
  anomaly: Anomaly,
  recorded: readonly Call[],
  settings: CheckSettings,
): AnomalyWalk | undefined {
  if (anomaly.type !== 'nonlinearizable') return undefined;
  const { model } = settings;
  const part = (call: Call): unknown =>
    typeof model === 'object' ? model.partition?.(toOp(call)) : call.invoke.key;
  const keyCalls = recorded.filter((call) => part(call) === anomaly.key);
  const { calls } = interpretCalls(keyCalls, settings);
  try {
    return typeof model === 'object'
      ? walkKey(calls, model as Model<unknown>)
      : walkBuiltIn(anomaly, calls, settings);
  } catch {
    return undefined;
  }
}

/**
 * Prefers the walk over the whole key if it gets stuck at one of the anomaly's operations. Otherwise the evidence is
 * clearer.
 */
function walkBuiltIn(
  anomaly: Anomaly,
  calls: readonly Call[],
  { model, initial = null }: CheckSettings,
): AnomalyWalk | undefined {
  const name = typeof model === 'string' && isModelName(model) ? model : undefined;
  const found = objectKind(calls, name);
  if ('unfit' in found) return undefined;
  // Other models would use the calls to look ahead, and reject steps that only later results rule out.
  const lookahead = found.kind === 'register' ? calls : [];
  const whole = walkKey(
    calls,
    builtInModel(found.kind, lookahead, initial),
    stateFormatter(found.kind),
  );
  if (found.kind !== 'register') return whole;
  if (whole !== undefined && anomaly.operations.includes(whole.stuck)) return whole;
  return walkEvidence(anomaly, calls, initial) ?? whole;
}

function walkKey(
  calls: readonly Call[],
  model: Model<unknown>,
  show = formatState,
): AnomalyWalk | undefined {
  const found = calls.length > WHOLE_MAX ? undefined : walk(calls, model, { show });
  return found && { ...found, through: 'key' };
}

/**
 * Walks through the evidence for a register, if it follows from the whole key. It starts from the initial value and, if
 * that does not get stuck, from any value that the register may have held when the first definite operation was
 * invoked.
 */
function walkEvidence(
  anomaly: Anomaly,
  calls: readonly Call[],
  initial: Value,
): AnomalyWalk | undefined {
  const events = new Set(anomaly.operations);
  const first = calls.find(({ invoke }) => events.has(invoke.index))?.call;
  if (first === undefined) return undefined;
  const model = registerModel({ initial, nullIsZero: containsAdd(calls) }) as Model<unknown>;
  const since = calls.filter(({ ret }) => ret > first);
  for (const weaken of [makeBlind, makeOptional]) {
    const whole = evidenceCalls(anomaly, calls, weaken);
    const fromInitial = whole && walk(whole, model, { show: formatState });
    if (fromInitial !== undefined) return { ...fromInitial, through: 'evidence' };
    const part = evidenceCalls(anomaly, since, weaken);
    const anything = [model.init, ...mentionedValues(part ?? []), ANYTHING_ELSE];
    const starts = [...new Map(anything.map((state) => [model.key(state), state])).values()];
    const fromAny = part && walk(part, model, { starts, show: formatState });
    if (fromAny !== undefined) return { ...fromAny, through: 'evidence' };
  }
  return undefined;
}

/** Returns the calls that the anomaly refers to, or undefined if omitting the other calls would be unsound. */
function evidenceCalls(
  anomaly: Anomaly,
  calls: readonly Call[],
  weaken: (call: Call) => Call,
): readonly Call[] | undefined {
  const named = new Set(anomaly.operations);
  const mayBe = new Set(anomaly.optional);
  const kept = new Map<number, Call>();
  for (const [row, call] of calls.entries())
    if (named.has(call.invoke.index)) kept.set(row, call);
    else if (mayBe.has(call.invoke.index)) kept.set(row, weaken(call));
  return findUnsoundReduction(calls, kept) === undefined ? [...kept.values()] : undefined;
}

/** Represents every value that no operation mentions. */
const ANYTHING_ELSE: Value = [['anything else']];

/** Returns the values that the operations write or observe. */
function mentionedValues(calls: readonly Call[]): Value[] {
  return calls.flatMap((call): Value[] => {
    const { invoke, end } = call;
    const known = replacedValues(call);
    if (known !== undefined) return [...known];
    const saw = invoke.f === 'read' ? end?.value : end?.observed;
    return isIndeterminate(call) || saw === undefined ? [invoke.value] : [invoke.value, saw];
  });
}

const MAX_STATE_LENGTH = 80;

/** Returns the state formatter for a kind of object. */
function stateFormatter(kind: ObjectKind): (state: unknown) => string {
  switch (kind) {
    case 'queue':
    case 'set':
      return (state) => elements(state as Iterable<string>);
    case 'stack':
      return (state) => elements(elementsOfStack(state as Stack));
    case 'multi-register':
      return (state) => {
        const held = [...(state as ReadonlyMap<string, Value>)];
        return formatState(new Map(held.map(([name, value]) => [JSON.parse(name), value])));
      };
    case 'bag':
      return (state) =>
        truncate(
          (state as { bags: readonly (readonly string[])[] }).bags.map(elements).join(' or '),
          MAX_STATE_LENGTH,
        );
    default:
      return formatState;
  }
}

function elements(state: Iterable<string>): string {
  return truncate(`[${[...state].join(' ')}]`, MAX_STATE_LENGTH);
}

function formatState(state: unknown): string {
  if (state === ANYTHING_ELSE) return 'anything else';
  const plain = state instanceof Map ? Object.fromEntries(state) : state;
  return truncate(
    plain === null ? 'nil' : (JSON.stringify(plain) ?? String(plain)),
    MAX_STATE_LENGTH,
  );
}
