/**
 * Collection models whose steps mutate the state. A search cannot use them because it backtracks, but they can replay
 * one order at a cost per step that is independent of the collection's size.
 */
import type { Value } from '../../base/operation.ts';
import { type Call, type Id, valueId, isOk, isTake } from '../calls.ts';
import type { Model } from '../checker.ts';
import { asList, isEmptyList } from './append-list.ts';
import type { ObjectKind } from './models.ts';
import { isTrue } from './set.ts';

/** A mutable model, which can be used for only one replay. */
export type MutableModel<S = unknown> = Pick<Model<S>, 'init' | 'step'>;

/**
 * Returns an empty mutable collection, or undefined if the kind is unsupported or the object is not initially empty.
 */
export function createMutableModel(
  kind: ObjectKind | undefined,
  calls: readonly Call[],
  initial: Value,
): MutableModel | undefined {
  if (!isEmptyList(initial)) return undefined;
  if (kind === 'set') return set();
  if (kind === 'list') return list();
  if (kind === 'queue') return queue();
  return kind === 'bag' ? bag(calls) : undefined;
}

function set(): MutableModel<Set<Id>> {
  return {
    init: new Set(),
    step(s, { f, value }, result) {
      if (f === 'add') return s.add(valueId(value));
      if (f === 'remove') s.delete(valueId(value));
      if (f === 'remove' || result.type !== 'ok') return s;
      if (f === 'contains') return s.has(valueId(value)) === isTrue(result.result) ? s : undefined;
      const saw = asList(result.value)?.map(valueId);
      return saw?.every((id) => s.has(id)) && new Set(saw).size === s.size ? s : undefined;
    },
  };
}

function list(): MutableModel<Id[]> {
  return {
    init: [],
    step(s, { f, value }, result) {
      if (f === 'append') {
        const length = s.push(valueId(value));
        const reportedLength = result.type === 'ok' ? result.result : undefined;
        return reportedLength === undefined || reportedLength === length ? s : undefined;
      }
      if (result.type === 'info') return s;
      const saw = asList(result.type === 'ok' ? result.value : (result.observed ?? null));
      return saw?.length === s.length && saw.every((x, i) => valueId(x) === s[i]) ? s : undefined;
    },
  };
}

/** The state is every element ever enqueued, and the number of them that have been dequeued. */
function queue(): MutableModel<{ readonly all: Id[]; out: number }> {
  return {
    init: { all: [], out: 0 },
    step(s, { f, value }, result) {
      const isEmpty = s.out === s.all.length;
      if (f === 'enqueue') s.all.push(valueId(value));
      else if (result.type !== 'ok') s.out += isEmpty ? 0 : 1;
      else if (result.value === null) return isEmpty ? s : undefined;
      else if (s.all[s.out++] !== valueId(result.value)) return undefined;
      return s;
    },
  };
}

/**
 * The state counts each element that some known dequeue returns, and all other elements together. An indeterminate
 * dequeue removes one of the others, which may be the wrong guess if an element is enqueued twice.
 */
function bag(
  calls: readonly Call[],
): MutableModel<{ readonly held: Map<Id, number>; others: number }> {
  const takes = calls.filter((call) => isTake(call) && isOk(call));
  const taken = new Set(takes.map(({ end }) => valueId(end?.value)));
  return {
    init: { held: new Map(), others: 0 },
    step(s, { f, value }, result) {
      const { held } = s;
      if (f === 'enqueue') {
        const id = valueId(value);
        if (taken.has(id)) held.set(id, (held.get(id) ?? 0) + 1);
        else s.others++;
        return s;
      }
      if (result.type === 'info' && s.others > 0) s.others--;
      if (result.type !== 'ok') return s;
      if (result.value === null) return held.size + s.others === 0 ? s : undefined;
      const id = valueId(result.value);
      const times = held.get(id) ?? 0;
      if (times > 1) held.set(id, times - 1);
      else held.delete(id);
      return times > 0 ? s : undefined;
    },
  };
}
