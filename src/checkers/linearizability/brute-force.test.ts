/**
 * Compares every fast path with the brute-force oracle on small random histories, using fixed seeds and then a new seed
 * that is printed.
 */
import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';

import type { Call } from '../calls.ts';
import { callsByKey } from '../pair-calls.ts';
import type { Model } from '../checker.ts';
import { isInapplicable, registerColumns, containsAdd } from '../columns.ts';
import { appendListModel } from '../models/append-list.ts';
import { registerModel } from '../models/register.ts';
import {
  type Family,
  counterFamily,
  listFamily,
  mixedFamily,
  randomEvents,
  registerFamily,
  multiRegisterFamily,
  mutexFamily,
  queueFamily,
  setFamily,
  stackFamily,
  textFamily,
} from '../random-history.case.ts';
import { type ObjectKind, builtInModel } from '../models/models.ts';
import { listPositions } from './append-list.ts';
import { bruteForce } from './brute-force.ts';
import { type Positions, checkChain } from './chain.ts';
import type { SearchResult } from './conflict.ts';
import { counterPositions } from './counter.ts';
import { checkFrontier } from './frontier/check-frontier.ts';
import { modelTask } from './frontier/model-task.ts';
import { registerTask } from './frontier/register-task.ts';
import { checkKey } from './check-key.ts';
import { verifyLinearization } from './verify.ts';
import { checkWgl } from './wgl.ts';
import { checkZones } from './zones.ts';

const FIXED = cases(1_000);
const NEW = cases(100);

interface Path {
  readonly family: Family;
  check(calls: readonly Call[], initial: Value): SearchResult;
  model(calls: readonly Call[], initial: Value): Model<unknown>;
}

const zones: Pick<Path, 'check' | 'model'> = {
  check(calls, initial) {
    const columns = registerColumns(calls, initial);
    return isInapplicable(columns)
      ? { type: 'not-applicable', why: columns.unsupported }
      : checkZones(columns, true);
  },
  model: (calls, initial) =>
    registerModel({ initial, nullIsZero: containsAdd(calls) }) as Model<unknown>,
};

function chain(positions: ReturnType<typeof counterPositions>): SearchResult {
  if (isInapplicable(positions)) return { type: 'not-applicable', why: positions.unsupported };
  if ('conflict' in positions) return { type: 'invalid', conflict: positions.conflict };
  return checkChain(positions, true);
}

const counter: Pick<Path, 'check' | 'model'> = {
  check: (calls, initial) => chain(counterPositions(calls, initial)),
  model: zones.model,
};

const list: Pick<Path, 'check' | 'model'> = {
  check: (calls, initial) => chain(listPositions(calls, initial)),
  model: (_, initial) => appendListModel(initial) as Model<unknown>,
};

const wgl: Pick<Path, 'check' | 'model'> = {
  check: (calls, initial) => checkWgl(calls, zones.model(calls, initial), {}, true),
  model: zones.model,
};

const wglList: Pick<Path, 'check' | 'model'> = {
  check: (calls, initial) => checkWgl(calls, list.model(calls, initial), {}, true),
  model: list.model,
};

const frontier: Pick<Path, 'check' | 'model'> = {
  check(calls, initial) {
    const columns = registerColumns(calls, initial);
    if (isInapplicable(columns)) return { type: 'not-applicable', why: columns.unsupported };
    return checkFrontier(registerTask(columns), { wantOrder: true }).result;
  },
  model: zones.model,
};

/** The frontier search with only the model's step function. */
const byModel = (model: Path['model']): Pick<Path, 'check' | 'model'> => ({
  check: (calls, initial) =>
    checkFrontier(modelTask(calls, model(calls, initial)), { wantOrder: true }).result,
  model,
});

const builtIn =
  (kind: ObjectKind): Path['model'] =>
  (calls, initial) =>
    builtInModel(kind, calls, initial);

/** Uses a specialized algorithm if one applies, and the search otherwise. */
const rule = (kind: ObjectKind): Pick<Path, 'check' | 'model'> => ({
  check: (calls, initial) => {
    const model = builtInModel(kind, calls, initial);
    return checkKey({ calls, kind, initial, model, algorithm: 'auto', limits: {} }).result;
  },
  // Build the oracle's model without lookahead, so that the lookahead is tested too.
  model: (_, initial) => builtInModel(kind, [], initial),
});

/** A grow-only set that is both read in full and queried for single elements. */
const queriedSetFamily: Family = {
  ...setFamily(false),
  name: 'set that only grows, with queries',
  op: (r, n) =>
    r.chance(1, 2)
      ? { f: 'contains', key: 1, value: r.between(1, n + 1) }
      : setFamily(false).op(r, n),
};

/** A string that is never overwritten. Some appended strings are prefixes of others, so a read may split in two ways. */
const appendOnlyTextFamily: Family = {
  ...textFamily(),
  name: 'text without puts',
  op: (r) =>
    r.chance(1, 2)
      ? { f: 'get', key: 1, value: null }
      : { f: 'append', key: 1, value: r.pick(['1', '2', '3', '12', '23', '0']) },
};

const PATHS: readonly Path[] = [
  { family: counterFamily(1, 0, 0), ...rule('register') },
  { family: counterFamily(-2, 7, 4), ...rule('register') },
  { family: queueFamily(true, 0), ...rule('queue') },
  { family: queueFamily(true, 2), ...rule('queue') },
  { family: queueFamily(true, 0), ...byModel(builtIn('queue')) },
  { family: queueFamily(true, 0, true), ...rule('queue') },
  { family: queueFamily(false, 0), ...rule('bag') },
  { family: queueFamily(false, 0, true), ...rule('bag') },
  { family: queueFamily(false, 2, true), ...rule('bag') },
  { family: queueFamily(false, 2), ...rule('bag') },
  { family: stackFamily(0), ...rule('stack') },
  { family: stackFamily(2), ...rule('stack') },
  { family: stackFamily(3, true), ...rule('stack') },
  { family: stackFamily(0, true), ...rule('stack') },
  { family: setFamily(false), ...rule('set') },
  { family: setFamily(true), ...rule('set') },
  { family: setFamily(true, false), ...rule('set') },
  { family: queriedSetFamily, ...rule('set') },
  { family: appendOnlyTextFamily, ...rule('text') },
  { family: mutexFamily(), ...rule('mutex') },
  { family: textFamily(), ...rule('text') },
  { family: multiRegisterFamily(), ...rule('multi-register') },
  { family: multiRegisterFamily(true), ...rule('multi-register') },
  { family: registerFamily(2), ...frontier },
  { family: registerFamily(4, 2), ...frontier },
  { family: registerFamily(0), ...frontier },
  { family: registerFamily(3), ...byModel(zones.model) },
  { family: counterFamily(1, 0), ...byModel(zones.model) },
  { family: mixedFamily(null), ...byModel(zones.model) },
  { family: listFamily(5), ...byModel(list.model) },
  { family: registerFamily(0), ...zones },
  { family: registerFamily(0, 100), ...zones },
  { family: registerFamily(4), ...zones },
  { family: mixedFamily(null), ...zones },
  { family: counterFamily(1, null), ...counter },
  { family: counterFamily(5, 7), ...counter },
  { family: counterFamily(-2, 0), ...counter },
  { family: counterFamily(1, 0), ...zones },
  { family: listFamily(10), ...list },
  { family: listFamily(0), ...list },
  { family: listFamily(6), ...list },
  { family: registerFamily(2), ...wgl },
  { family: registerFamily(0), ...wgl },
  { family: counterFamily(1, 0), ...wgl },
  { family: listFamily(5), ...wglList },
];

/** Counts the results by type. Throws with the history on the first disagreement. */
function compare(path: Path, seeds: Iterable<string>): Record<SearchResult['type'], number> {
  const counts = { valid: 0, invalid: 0, 'not-applicable': 0, undecided: 0 };
  for (const seed of seeds) {
    const events = randomEvents(random(seed), path.family);
    const { calls } = callsByKey(events)[0] ?? { calls: [] };
    const result = path.check(calls, path.family.initial);
    counts[result.type]++;
    if (result.type === 'not-applicable') continue;
    const model = path.model(calls, path.family.initial);
    const expected = bruteForce(calls, model);
    const wrong =
      result.type === 'valid'
        ? expected
          ? verifyLinearization(calls, result.order, model)
          : 'it says valid'
        : expected
          ? `it says ${JSON.stringify(result)}`
          : undefined;
    if (wrong !== undefined)
      throw new Error(`seed ${seed}: ${wrong}\n${events.map((e) => JSON.stringify(e)).join('\n')}`);
  }
  return counts;
}

function* seeds(label: string, count: number): Iterable<string> {
  for (let i = 0; i < count; i++) yield `${label}/${i}`;
}

describe('fast paths agree with brute force', () => {
  test.each(PATHS)('$family.name, fixed seeds', (path) => {
    const counts = compare(path, seeds('fixed', FIXED));
    expect(counts.valid).toBeGreaterThan(FIXED / 20);
    expect(counts.invalid).toBeGreaterThan(FIXED / 20);
  });

  test(`new histories, seed ${TEST_SEED}`, () => {
    for (const path of PATHS) compare(path, seeds(`${TEST_SEED}/${path.family.name}`, NEW));
  });
});

/** A naive reimplementation of the chain rule, with switches that inject common mistakes. */
type Mistake =
  | 'none'
  | 'indeterminate adds from the latest call'
  | 'lost adds from the end of the chain'
  | 'calls of lost adds ignored'
  | 'calls of reads ignored'
  | 'every lost add made to happen'
  | 'only gaps that were read'
  | 'gaps not filled at all';

function naiveChain(positions: Positions, mistake: Mistake): boolean {
  const all = Array.from({ length: positions.n }, (_, i) => ({
    kind: positions.kind[i] as number,
    position: positions.position[i] as number,
    call: positions.call[i] as number,
    ret: positions.ret[i] as number,
  }));
  const lost = all.filter((o) => o.kind === 2);
  if (mistake === 'indeterminate adds from the latest call') lost.reverse();
  const adds = all.filter((o) => o.kind === 1);
  const reads = all.filter((o) => o.kind === 0);
  const top = Math.max(0, ...adds.map((o) => o.position), ...reads.map((o) => o.position));
  if (top > adds.length + lost.length) return false;
  if (new Set(adds.map((o) => o.position)).size < adds.length) return false;
  const gaps = [];
  for (let q = 1; q <= top; q++) if (!adds.some((o) => o.position === q)) gaps.push(q);
  if (mistake === 'every lost add made to happen' && gaps.length < lost.length) return false;
  if (mistake === 'lost adds from the end of the chain') gaps.reverse();
  const filled = new Map(gaps.map((q, i) => [q, lost[i]]));
  let latest = -1;
  for (let q = 0; q <= top; q++) {
    const seen = reads.filter((o) => o.position === q);
    const own = adds.find((o) => o.position === q);
    const fill = q > 0 && own === undefined;
    if (fill && mistake === 'gaps not filled at all') return false;
    if (fill && mistake === 'only gaps that were read' && seen.length === 0) return false;
    const w = own ?? (q > 0 ? filled.get(q) : undefined);
    if (w !== undefined) {
      if (latest > w.ret) return false;
      if (own !== undefined || mistake !== 'calls of lost adds ignored')
        latest = Math.max(latest, w.call);
    }
    if (seen.some((o) => latest > o.ret)) return false;
    if (mistake !== 'calls of reads ignored') latest = Math.max(latest, ...seen.map((o) => o.call));
  }
  return true;
}

/** Generates counter histories as positions. */
function* randomPositions(
  label: string,
  count: number,
): Iterable<{ positions: Positions; right: boolean }> {
  const r: Random = random(label);
  for (let i = 0; i < count; i++) {
    const family = counterFamily(r.pick([1, 5, -2]), r.pick([0, 7]));
    const { calls } = callsByKey(randomEvents(r, family))[0] ?? { calls: [] };
    const positions = counterPositions(calls, family.initial);
    if (isInapplicable(positions) || 'conflict' in positions) continue;
    yield { positions, right: checkChain(positions).type === 'valid' };
  }
}

describe('the chain rule', () => {
  test('agrees with a naive implementation', () => {
    for (const { positions, right: expected } of randomPositions('plain', cases(4_000)))
      expect(naiveChain(positions, 'none')).toBe(expected);
  });

  test.each([
    'indeterminate adds from the latest call',
    'lost adds from the end of the chain',
    'calls of lost adds ignored',
    'calls of reads ignored',
    'every lost add made to happen',
    'only gaps that were read',
    'gaps not filled at all',
  ] satisfies Mistake[])('gives wrong results with the mistake %s', (mistake) => {
    let caught = 0;
    for (const { positions, right: expected } of randomPositions('mistakes', cases(4_000)))
      if (naiveChain(positions, mistake) !== expected) caught++;
    expect(caught).toBeGreaterThan(3);
  });
});
