/** Alters an observation as a bug might have, to find out whether an assertion is able to fail. */
import type { Json } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import type { Observation, Operation } from './test.ts';

type Mutation = (observation: Observation<Json>, random: Random) => Observation<Json>;

const MUTATIONS: readonly Mutation[] = [
  (seen, random) => ({ ...seen, state: mutateValue(seen.state, random) }),
  (seen, random) => ({ ...seen, state: mutateValue(seen.state, random) }),
  (seen, random) => ({ ...seen, ok: dropOne(seen.ok, random), indeterminate: [] }),
  (seen, random) => ({ ...seen, ok: repeatOne(seen.ok, random) }),
  (seen) => ({ ...seen, ok: [], failed: [...seen.failed, ...seen.ok] }),
  (seen, random) => ({ ...seen, ok: replaceOne(seen.ok, random, mutateResult) }),
  (seen, random) => ({ ...seen, failed: replaceOne(seen.failed, random, mutateError) }),
  (seen, random) => ({ ...seen, indeterminate: repeatOne(seen.ok, random) }),
  (seen) => ({
    ...seen,
    ok: [...seen.ok, ...seen.failed.map((each) => ({ ...each, result: seen.ok[0]?.result }))],
    failed: [],
  }),
];

export function mutateObservation(seen: Observation<Json>, random: Random): Observation<Json> {
  return random.pick(MUTATIONS)(seen, random);
}

function mutateResult(operation: Operation, random: Random): Operation {
  return { ...operation, result: mutateValue(operation.result as Json, random) };
}

function mutateError(operation: Operation): Operation {
  return { ...operation, error: 'HTTP 418' };
}

function mutateValue(value: Json, random: Random): Json {
  if (value === null) return random.pick([0, true, '', [], {}]);
  if (random.chance(1, 12)) return null;
  if (typeof value === 'boolean') return !value;
  if (typeof value === 'number')
    return random.pick([value - 1, value + 1, -Math.abs(value) - 1, 2 * value + 1000]);
  if (typeof value === 'string') return random.pick([`${value}0`, '']);
  if (Array.isArray(value)) return mutateList(value as readonly Json[], random);
  const members = value as Readonly<Record<string, Json>>;
  const names = Object.keys(members);
  if (names.length === 0) return { added: 1 };
  const name = random.pick(names);
  return { ...members, [name]: mutateValue(members[name] ?? null, random) };
}

function mutateList(items: readonly Json[], random: Random): Json {
  if (items.length === 0) return [random.pick([1, '', {}])];
  const choices = [
    (): readonly Json[] => dropOne(items, random),
    (): readonly Json[] => repeatOne(items, random),
    (): readonly Json[] => items.toReversed(),
    (): readonly Json[] => replaceOne(items, random, mutateValue),
    (): readonly Json[] => [...items, mutateValue(random.pick(items), random)],
  ];
  return random.pick(choices)();
}

function dropOne<T>(items: readonly T[], random: Random): readonly T[] {
  return items.length === 0 ? items : items.toSpliced(random.below(items.length), 1);
}

function repeatOne<T>(items: readonly T[], random: Random): readonly T[] {
  return items.length === 0 ? items : [...items, random.pick(items)];
}

function replaceOne<T>(
  items: readonly T[],
  random: Random,
  replace: (item: T, random: Random) => T,
): readonly T[] {
  if (items.length === 0) return items;
  const at = random.below(items.length);
  return items.with(at, replace(items[at] as T, random));
}
