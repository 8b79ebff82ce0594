/**
 * Projects a history onto parts of an object: the elements of a queue, stack, set or list, or the registers of a
 * multi-register. A linearization of the whole history also linearizes any projection, so a non-linearizable projection
 * proves that the whole is not linearizable.
 */
import type { Value } from '../../base/operation.ts';
import { microOps } from '../models/multi-register.ts';
import { type Call, isTake } from '../calls.ts';
import type { ObjectKind } from '../models/models.ts';
import type { ValueIndex } from '../value-index.ts';

/**
 * Returns the elements or registers that an operation accesses, or undefined if this kind of object cannot be
 * divided into such parts.
 */
export function partsTouched(
  kind: ObjectKind | undefined,
  call: Call,
): readonly Value[] | undefined {
  switch (kind) {
    case 'queue':
    case 'bag':
    case 'stack':
    case 'set':
    case 'list':
      return accessedElements(call);
    case 'multi-register':
      return txnMicroOps(call).map((microOp) => microOp[1] as Value);
    default:
      return undefined;
  }
}

/** Restricts an operation to the given elements or registers, or returns undefined if it accesses none of them. */
export function projectCall(
  kind: ObjectKind | undefined,
  call: Call,
  parts: ValueIndex,
): Call | undefined {
  const { invoke, end } = call;
  const isKept = (value: Value): boolean => parts.has(value);
  if (kind === 'multi-register') {
    const projectTxn = (value: Value): Value =>
      (value as readonly Value[]).filter((microOp) =>
        isKept((microOp as readonly Value[])[1] as Value),
      );
    if (!txnMicroOps(call).some((microOp) => isKept(microOp[1] as Value))) return undefined;
    return {
      ...call,
      invoke: { ...invoke, value: projectTxn(invoke.value) },
      end: end && { ...end, value: Array.isArray(end.value) ? projectTxn(end.value) : end.value },
    };
  }
  if (invoke.f === 'read')
    return Array.isArray(end?.value)
      ? { ...call, end: { ...end, value: (end.value as readonly Value[]).filter(isKept) } }
      : call;
  const element = accessedElements(call)[0];
  if (element !== undefined && !isKept(element)) return undefined;
  if (invoke.f !== 'append' || end?.result === undefined) return call;
  // Drop the returned position, because it does not apply to a subset of the elements.
  const { result: _, ...rest } = end;
  return { ...call, end: rest };
}

/** Returns the elements that an operation touches. An empty or indeterminate dequeue touches none. */
function accessedElements(call: Call): readonly Value[] {
  const { invoke, end } = call;
  if (invoke.f === 'read') return Array.isArray(end?.value) ? (end.value as readonly Value[]) : [];
  if (!isTake(call)) return [invoke.value];
  return end?.type === 'ok' && end.value !== null ? [end.value] : [];
}

function txnMicroOps({ invoke, end }: Call): readonly (readonly Value[])[] {
  const value = end?.type === 'ok' && Array.isArray(end.value) ? end.value : invoke.value;
  return microOps(value);
}
