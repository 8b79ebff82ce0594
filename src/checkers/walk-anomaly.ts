/**
 * Builds the step-by-step walkthrough of a linearizability violation, which ends at a response that no order of
 * operations explains. It covers all operations on the key. If the key has too many, or the walkthrough ends at an
 * unrelated operation, it covers only the anomaly's evidence.
 */
import { truncate } from '../base/truncate.ts';
import type { Value } from '../base/operation.ts';
import { type Call, isIndeterminate, toOp } from './calls.ts';
import { isCustomName } from './check-names.ts';
import type { Model } from './checker.ts';
import { findUnsoundReduction } from './linearizability/confirm.ts';
import { makeBlind, makeOptional, replacedValues } from './linearizability/weaken.ts';
import { type ObjectKind, builtInModel, isModelName, objectKind } from './models/models.ts';
import { type Stack, elementsOfStack } from './models/stack.ts';
import type { VersionedState } from './models/versioned-register.ts';
import { modelOfRegister } from './models/register.ts';
import { type Interpretation, interpretCalls } from './interpretation.ts';
import type { Anomaly } from './verdict.ts';
import { type Walk, walk } from './walk.ts';

/** The settings with which the history was checked. */
export interface CheckSettings extends Interpretation {
  /** A model or the name of a built-in one. By default it is inferred from the operations. */
  readonly model?: string | Model | undefined;
  readonly initial?: Value | undefined;
}

/**
 * A walkthrough of a violation, and whether it covers all operations on the key or only those in the anomaly's
 * evidence.
 */
export interface AnomalyWalk extends Walk {
  readonly through: 'key' | 'evidence';
}

/** If a key has more operations than this, the walkthrough covers only those in the anomaly's evidence. */
const MAX_KEY_OPERATIONS = 20_000;

/**
 * Returns a step-by-step walkthrough of a `nonlinearizable` anomaly. `recorded` must hold every operation of the
 * history in order, with event positions counted over the whole history. Returns undefined for other anomaly types or
 * if no short walkthrough exists. Never throws.
 */
export function walkAnomaly(
  anomaly: Anomaly,
  recorded: readonly Call[],
  settings: CheckSettings,
): AnomalyWalk | undefined {
  const { model } = settings;
  if (anomaly.type !== 'nonlinearizable' || isCustomName(model)) return undefined;
  const partitionOf = (call: Call): unknown =>
    typeof model === 'object' ? model.partition?.(toOp(call)) : call.invoke.key;
  const keyCalls = recorded.filter((call) => partitionOf(call) === anomaly.key);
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
 * Builds the walkthrough for a built-in model. For a register, it uses all operations on the key if that walkthrough
 * fails at one of the anomaly's operations, and otherwise prefers the anomaly's evidence alone.
 */
function walkBuiltIn(
  anomaly: Anomaly,
  calls: readonly Call[],
  { model, initial = null }: CheckSettings,
): AnomalyWalk | undefined {
  const name = typeof model === 'string' && isModelName(model) ? model : undefined;
  const object = objectKind(calls, name);
  if ('unsupported' in object) return undefined;
  // Only the register model receives the operations. Other models would use them to look ahead, and would reject steps
  // that only later results rule out.
  const lookahead = object.kind === 'register' ? calls : [];
  const keyWalk = walkKey(
    calls,
    builtInModel(object.kind, lookahead, initial),
    stateFormatter(object.kind),
  );
  if (object.kind !== 'register') return keyWalk;
  if (keyWalk !== undefined && anomaly.operations.includes(keyWalk.stuck)) return keyWalk;
  return walkEvidence(anomaly, calls, initial) ?? keyWalk;
}

function walkKey(
  calls: readonly Call[],
  model: Model<unknown>,
  show = formatState,
): AnomalyWalk | undefined {
  const result = calls.length > MAX_KEY_OPERATIONS ? undefined : walk(calls, model, { show });
  return result && { ...result, through: 'key' };
}

/**
 * Builds a walkthrough from the evidence of a register anomaly, provided that omitting the other operations is sound.
 * It first starts from the initial value. If that shows no violation, it starts from every value that the register may
 * have held when the anomaly's first operation was invoked.
 */
function walkEvidence(
  anomaly: Anomaly,
  calls: readonly Call[],
  initial: Value,
): AnomalyWalk | undefined {
  const events = new Set(anomaly.operations);
  const first = calls.find(({ invoke }) => events.has(invoke.index))?.call;
  if (first === undefined) return undefined;
  const model = modelOfRegister(initial, calls) as Model<unknown>;
  const recentCalls = calls.filter(({ ret }) => ret > first);
  for (const weaken of [makeBlind, makeOptional]) {
    const evidence = evidenceCalls(anomaly, calls, weaken);
    const fromInitial = evidence && walk(evidence, model, { show: formatState });
    if (fromInitial !== undefined) return { ...fromInitial, through: 'evidence' };
    const recentEvidence = evidenceCalls(anomaly, recentCalls, weaken);
    const candidateStates = [model.init, ...mentionedValues(recentEvidence ?? []), ANYTHING_ELSE];
    const starts = [...new Map(candidateStates.map((state) => [model.key(state), state])).values()];
    const fromAny = recentEvidence && walk(recentEvidence, model, { starts, show: formatState });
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
  const definiteEvents = new Set(anomaly.operations);
  const optionalEvents = new Set(anomaly.optional);
  const keptCalls = new Map<number, Call>();
  for (const [row, call] of calls.entries())
    if (definiteEvents.has(call.invoke.index)) keptCalls.set(row, call);
    else if (optionalEvents.has(call.invoke.index)) keptCalls.set(row, weaken(call));
  return findUnsoundReduction(calls, keptCalls) === undefined ? [...keptCalls.values()] : undefined;
}

/** A placeholder register state that stands for every value that no operation mentions. */
const ANYTHING_ELSE: Value = [['anything else']];

/** Returns the values that the operations write or observe. */
function mentionedValues(calls: readonly Call[]): Value[] {
  return calls.flatMap((call): Value[] => {
    const { invoke, end } = call;
    const replaced = replacedValues(call);
    if (replaced !== undefined) return [...replaced];
    const observedValue = invoke.f === 'read' ? end?.value : end?.observed;
    return isIndeterminate(call) || observedValue === undefined
      ? [invoke.value]
      : [invoke.value, observedValue];
  });
}

const MAX_STATE_LENGTH = 80;

/** Returns the state formatter for a kind of object. */
function stateFormatter(kind: ObjectKind): (state: unknown) => string {
  switch (kind) {
    case 'queue':
    case 'set':
      return (state) => elements(state as Iterable<string>);
    case 'versioned':
    case 'revised':
      return (state) => {
        const { value, min, max } = state as VersionedState;
        const version = min === max ? min : `${min} or later`;
        return value === null ? 'the key absent' : `${formatState(value)} with version ${version}`;
      };
    case 'stack':
      return (state) => elements(elementsOfStack(state as Stack));
    case 'multi-register':
      return (state) => {
        const registers = [...(state as ReadonlyMap<string, Value>)];
        return formatState(new Map(registers.map(([name, value]) => [JSON.parse(name), value])));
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
  const jsonValue = state instanceof Map ? Object.fromEntries(state) : state;
  return truncate(
    jsonValue === null ? 'nil' : (JSON.stringify(jsonValue) ?? String(jsonValue)),
    MAX_STATE_LENGTH,
  );
}
