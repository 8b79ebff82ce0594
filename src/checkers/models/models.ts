/** Looks up the built-in models by name, and infers which one applies to a key's operations. */
import type { Value } from '../../base/operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { NameSet } from '../../history/name-set.ts';
import { isWriting } from '../../history/written.ts';
import { type Call, isDefinite, isOk } from '../calls.ts';
import type { Model } from '../checker.ts';
import type { Interpretation } from '../interpretation.ts';
import { appendKvModel } from './append-kv.ts';
import { appendListModel } from './append-list.ts';
import { multiRegisterModel } from './multi-register.ts';
import { mutexModel, reentrantMutexModel } from './mutex.ts';
import { bagModel, queueModel } from './queue.ts';
import { modelOfRegister } from './register.ts';
import { setModel } from './set.ts';
import { stackModel } from './stack.ts';
import { versionedModel } from './versioned-register.ts';

/** The kind of object that each model describes. The register variants differ only in which operations they expect. */
const KINDS = {
  register: 'register',
  'cas-register': 'register',
  counter: 'register',
  'versioned-register': 'versioned',
  'revision-register': 'revised',
  'append-list': 'list',
  'multi-register': 'multi-register',
  mutex: 'mutex',
  'reentrant-mutex': 'reentrant',
  set: 'set',
  queue: 'queue',
  'unordered-queue': 'bag',
  stack: 'stack',
  'append-kv': 'text',
} as const;

export type ModelName = keyof typeof KINDS;
export type ObjectKind = (typeof KINDS)[ModelName];
export const MODEL_NAMES = Object.keys(KINDS) as readonly ModelName[];

const VERSIONED_OPERATIONS = [
  'read',
  'write',
  'cas',
  'cas-version',
  'delete',
  'not',
  'not-version',
];

export const OPERATIONS: Readonly<Record<ObjectKind, readonly string[]>> = {
  register: ['read', 'write', 'cas', 'add', 'getset', 'delete', 'not'],
  list: ['append', 'read'],
  versioned: VERSIONED_OPERATIONS,
  revised: VERSIONED_OPERATIONS,
  mutex: ['acquire', 'release'],
  reentrant: ['acquire', 'release'],
  set: ['add', 'remove', 'contains', 'read'],
  queue: ['enqueue', 'dequeue'],
  bag: ['enqueue', 'dequeue'],
  stack: ['push', 'pop'],
  'multi-register': ['txn'],
  text: ['get', 'put', 'append', 'getappend'],
};

export function kindOfModel(name: ModelName): ObjectKind {
  return KINDS[name];
}

export function isModelName(name: string): name is ModelName {
  return Object.hasOwn(KINDS, name);
}

/** Returns the kind of object for the named model, or else for the operations, or the reason why none applies. */
export function objectKind(
  calls: readonly Call[],
  name: ModelName | undefined,
): { readonly kind: ObjectKind } | { readonly unsupported: string } {
  const [first] = findUnsupported(calls, name);
  return first === undefined
    ? { kind: resolveKind(calls, name) }
    : { unsupported: first.unsupported };
}

function operationNames(calls: readonly Call[]): ReadonlySet<string> {
  const names = new NameSet();
  calls.forEach(({ invoke }) => names.add(invoke.f));
  return names;
}

/**
 * Lists the operations of a key that its model cannot interpret, each with the reason. `names` must include the names
 * of all the operations.
 */
export function findUnsupported(
  calls: readonly Call[],
  name: ModelName | undefined,
  names: ReadonlySet<string> = operationNames(calls),
): { readonly call: Call; readonly unsupported: string }[] {
  const kind = resolveKind(calls, name);
  const supported = OPERATIONS[kind];
  const isRegister = supported.includes('cas');
  const hasArguments = isRegister && ['cas', 'cas-version', 'add'].some((f) => names.has(f));
  if (!hasArguments && [...names].every((f) => supported.includes(f))) return [];
  const found: { call: Call; unsupported: string }[] = [];
  calls.forEach((call) => {
    const { f, index } = call.invoke;
    const unsupported = !supported.includes(f)
      ? `the ${name ?? kind} model does not support the operation "${f}" (event ${index}); it supports ${supported.join(', ')}`
      : isRegister
        ? validateRegisterArgument(call.invoke)
        : undefined;
    if (unsupported !== undefined) found.push({ call, unsupported });
  });
  return found;
}

function resolveKind(calls: readonly Call[], name: ModelName | undefined): ObjectKind {
  return name === undefined ? kindByCalls(calls) : kindOfModel(name);
}

/** Describes what is wrong with the argument of a register operation: a cas needs two values and an add a number. */
function validateRegisterArgument({ f, value, index }: HistoryEvent): string | undefined {
  if (f.startsWith('cas') && !(Array.isArray(value) && value.length === 2))
    return `a cas takes [old, new], but event ${index} has ${JSON.stringify(value)}`;
  if (f === 'add' && typeof value !== 'number')
    return `an add to a register takes a number, but event ${index} has ${JSON.stringify(value)}`;
  return undefined;
}

/** Infers the kind of object from a key's operations. */
function kindByCalls(calls: readonly Call[]): ObjectKind {
  const fs = operationNames(calls);
  if (fs.has('acquire') || fs.has('release')) return 'mutex';
  if (fs.has('get') || fs.has('put')) return 'text';
  if (fs.has('append')) return 'list';
  const lists = calls.some(({ invoke, end }) => invoke.f === 'read' && Array.isArray(end?.value));
  if (fs.has('remove') || fs.has('contains') || (fs.has('add') && lists)) return 'set';
  return fs.size === 1 && fs.has('read') && lists ? 'list' : 'register';
}

const MODELS: Readonly<Record<ObjectKind, (initial: Value, calls: readonly Call[]) => object>> = {
  register: (initial, calls) => modelOfRegister(initial, calls),
  list: appendListModel,
  versioned: (initial, calls) => versionedModel(true, initial, calls),
  revised: (initial, calls) => versionedModel(false, initial, calls),
  mutex: () => mutexModel,
  reentrant: () => reentrantMutexModel,
  set: setModel,
  queue: queueModel,
  bag: bagModel,
  stack: stackModel,
  'multi-register': multiRegisterModel,
  text: appendKvModel,
};

/** Returns the sequential model for a key. */
export function builtInModel(
  kind: ObjectKind,
  calls: readonly Call[],
  initial: Value,
): Model<unknown> {
  return MODELS[kind](initial, calls) as Model<unknown>;
}

/**
 * Returns whether any operation on a key observed something that could have been wrong. If nil reads are ignored, a
 * lone cas that replaced nil is ignored too.
 */
export function hasObservations(
  calls: readonly Call[],
  nilRead: Interpretation['nilRead'],
): boolean {
  const isLone = nilRead === 'any' && calls.findIndex(isOk) === calls.findLastIndex(isOk);
  // The search starts at the end, because some workloads have only final reads.
  return (
    calls.findLastIndex((call) => observes(call) && !(isLone && replacesNil(call.invoke))) !== -1
  );
}

export function replacesNil({ f, value }: HistoryEvent): boolean {
  return f === 'cas' && Array.isArray(value) && value[0] === null;
}

/** Returns whether the operation completed with a result that could have been wrong. */
function observes(call: Call): boolean {
  const { invoke, end } = call;
  const blind = invoke.f !== 'cas' && (invoke.f === 'delete' || isWriting(invoke.f));
  return isDefinite(call) && (!blind || end?.type === 'fail' || end?.result !== undefined);
}

/** The operations that some model supports. */
export const KNOWN_OPERATIONS: ReadonlySet<string> = new Set(Object.values(OPERATIONS).flat());
