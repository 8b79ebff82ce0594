/** Gives random evidence to the verifiers of violations. Whatever they confirm, brute force must find invalid too. */
import { expect, test } from 'vitest';
import type { Value } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { type Call, NEVER, asIndeterminate, isFailed } from '../calls.ts';
import type { Model } from '../checker.ts';
import {
  compareWithDefinition,
  isAccepted,
  listGenerators,
  listSubsets,
} from '../definition.case.ts';
import { parseEvents } from '../history.case.ts';
import { appendListModel } from '../models/append-list.ts';
import { mutexModel } from '../models/mutex.ts';
import { registerModel } from '../models/register.ts';
import { callsByKey } from '../pair-calls.ts';
import {
  type Family,
  counterFamily,
  listFamily,
  mixedFamily,
  mutexFamily,
  randomEvents,
  registerFamily,
} from '../random-history.case.ts';
import { bruteForce } from './brute-force.ts';
import { confirmPositions } from './confirm-positions.ts';
import {
  confirmInvalid,
  confirmLockCounts,
  confirmReason,
  findUnsoundReduction,
} from './confirm.ts';
import type { Conflict } from './conflict.ts';
import { makeBlind, makeOptional } from './weaken.ts';

const register = (initial: Value, nullIsZero = false): Model =>
  registerModel({ initial, nullIsZero }) as Model;

function drawCalls(r: Random, family: Family, operationsMax = 5): readonly Call[] {
  return callsByKey(randomEvents(r, family, { operationsMax }))[0]?.calls ?? [];
}

/** Parses sequential operations of the form `F ARGUMENT: OUTCOME RESULT`, separated by semicolons. */
function parseCalls(text: string): readonly Call[] {
  const lines = text.split('; ').flatMap((operation, process) => {
    const [request = '', response = 'ok'] = operation.split(': ');
    const [type, ...result] = response.split(' ');
    return [`${process} invoke ${request}`, `${process} ${type} ${request} ${result.join(' ')}`];
  });
  return callsByKey(parseEvents(lines.join('\n')))[0]?.calls ?? [];
}

test('confirms a mutex violation exactly if no choice of the open operations balances', () => {
  compareWithDefinition(200, (r) => {
    const calls = drawCalls(r, mutexFamily());
    const effective = calls.filter((call) => !isFailed(call));
    return Array.from({ length: 2 * calls.length }, (_, end) => {
      const balances = listSubsets(effective.filter(({ call }) => call <= end))
        .filter((some) => effective.every((call) => call.ret > end || some.includes(call)))
        .map((some) => some.reduce((n, { invoke }) => n + (invoke.f === 'acquire' ? 1 : -1), 0));
      const result = confirmLockCounts(calls, end);
      if (result) expect(bruteForce(calls, mutexModel)).toBe(false);
      const clauses = { neverFree: !balances.includes(0), neverHeld: !balances.includes(1) };
      return { result, clauses, input: { calls, end } };
    });
  });
});

test('confirms a history only if it is invalid from every initial state, by a second algorithm', () => {
  compareWithDefinition(150, (r) => {
    const calls = drawCalls(r, registerFamily(2), r.pick([4, 15]));
    const models = [register(null), register(r.between(1, 2))];
    const foundByWgl = r.chance(1, 2);
    const clauses = {
      first: !bruteForce(calls, models[0] as Model),
      second: !bruteForce(calls, models[1] as Model),
      independent: !foundByWgl || calls.length <= 12,
    };
    const whole = { calls, rows: [...calls.keys()] };
    return [
      confirmInvalid(calls, models, foundByWgl),
      foundByWgl ? confirmReason(calls, whole, models, true) : confirmReason(calls, whole, models),
    ].map((result) => ({ result, clauses, input: calls }));
  });
});

test('does not confirm a history if the search runs out of steps', () => {
  const calls = parseCalls(`${'write 1; '.repeat(12)}read: ok 2`);
  expect(confirmInvalid(calls, [register(null)], false)).toBe(true);
  expect(confirmInvalid(calls, [register(null)], false, 1)).toBe(false);
});

/** Keeps, omits, weakens, delays or replaces each operation, without regard to soundness. */
function drawReduction(r: Random, calls: readonly Call[], family: Family): Map<number, Call> {
  const alter = (call: Call): Call[] => {
    const other = { ...call, invoke: { ...call.invoke, ...family.op(r, r.between(1, 3)) } };
    const delayed = { ...asIndeterminate(call), call: call.call + 3 };
    return r.pick([
      [],
      [],
      [makeOptional(call)],
      [makeBlind(call)],
      [r.pick([other, asIndeterminate(other), delayed])],
    ]);
  };
  return new Map(
    calls.flatMap((call, row) =>
      (r.chance(2, 3) ? [call] : alter(call)).map((kept) => [row, kept] as const),
    ),
  );
}

test.each([
  [registerFamily(2), register(null)],
  [mixedFamily(0), register(0, true)],
  [counterFamily(1, null, 5), register(null, true)],
  [counterFamily(2, 0), register(0, true)],
])('accepts no reduction that makes a valid history invalid (%#)', (family, model) => {
  const seen = { accepted: 0, unsound: 0 };
  for (const r of listGenerators(200)) {
    const calls = drawCalls(r, family);
    if (!bruteForce(calls, model)) continue;
    for (let i = 0; i < 10; i++) {
      const kept = drawReduction(r, calls, family);
      const reduced = { calls: [...kept.values()], rows: [...kept.keys()] };
      if (confirmReason(calls, reduced, [model])) expect.fail(JSON.stringify({ calls, reduced }));
      if (isAccepted(findUnsoundReduction(calls, kept))) seen.accepted++;
      else if (!bruteForce(reduced.calls, model)) seen.unsound++;
    }
  }
  expect(Math.min(seen.accepted, seen.unsound)).toBeGreaterThan(50);
});

/** Each entry is an operation with the value that it requires and the value that it writes. */
const ACCESSES: readonly [string, (number | 'any' | undefined)?, (number | 'any')?][] = [
  ['read: ok 1', 1],
  ['read: ok null', 0],
  ['read: info'],
  ['not 1', 'any'],
  ['write 1', undefined, 1],
  ['write 2: info', undefined, 2],
  ['write null', undefined, 0],
  ['write 1: fail'],
  ['cas [1,2]', 1, 2],
  ['cas [2,1]: info', 2, 1],
  ['cas [1,2]: fail observed=3', 3],
  ['cas [1,2]: fail'],
  ['getset 3: ok result=2', 2, 3],
  ['getset 3', undefined, 3],
  ['getset 3: info result=2', undefined, 3],
  ['add 1: ok result=3', 2, 3],
  ['add 1', 'any', 'any'],
  ['add 1: info result=3', 'any', 'any'],
  ['delete: ok result=0', 0],
  ['cas [1,1]', 1],
  ['cas [null,0]', 0, 0],
  ['getset 2: ok result=2', 2],
  ['add 0: ok result=2', 2],
  ['delete: ok result=1', 'any', 0],
  ['delete: info', undefined, 0],
];

test('accepts the omission of an operation exactly if no other one can depend on it', () => {
  for (const [omitted, , written] of ACCESSES) {
    for (const [kept, required] of ACCESSES) {
      const calls = parseCalls(`${omitted}; ${kept}`);
      const mayDepend =
        written !== undefined &&
        required !== undefined &&
        (written === required || written === 'any' || required === 'any');
      const result = findUnsoundReduction(calls, new Map([[1, calls[1] as Call]]));
      expect(isAccepted(result), `${omitted}; ${kept}`).toBe(!mayDepend);
    }
  }
});

test('accepts a weakened operation only if it is open and has the recorded effect', () => {
  const verify = (recorded: string, weakened: string, changes = {}): boolean => {
    const call = { ...(parseCalls(weakened)[0] as Call), ...changes };
    return isAccepted(findUnsoundReduction(parseCalls(recorded), new Map([[0, call]])));
  };
  expect(verify('add 1: ok result=3', 'cas [2,3]: info')).toBe(true);
  expect(verify('cas [2,3]', 'write 3: info')).toBe(true);
  expect(verify('add 1', 'add 1: info')).toBe(true);
  expect(verify('add 1', 'add 2: info')).toBe(false);
  expect(verify('write 1', 'write 1: fail', { ret: NEVER })).toBe(false);
  expect(verify('write 1', 'write 1: ok', { ret: NEVER })).toBe(false);
});

function listConflicts(calls: readonly Call[]): Conflict[] {
  const rows = [...calls.keys()];
  return rows.flatMap((a): Conflict[] => [
    { kind: 'no-place', op: a },
    { kind: 'phantom', op: a },
    { kind: 'too-few', op: a, needed: 9, called: 0 },
    { kind: 'no-room', op: a, add: 0 },
    { kind: 'exhausted', op: a },
    ...rows.flatMap((b): Conflict[] => [
      { kind: 'same-answer', first: a, second: b },
      { kind: 'forked', first: a, second: b },
      { kind: 'inverted', before: a, after: b, links: [] },
      { kind: 'wrong-answer', op: a, read: b },
    ]),
  ]);
}

const COUNTER_CONFLICTS = ['no-place', 'too-few', 'no-room', 'same-answer', 'inverted'];
const UNEQUAL_ADDS: Family = {
  ...mixedFamily(0),
  op: (r) => ({ ...counterFamily(r.between(1, 2), 0).op(r, 0) }),
};
const REPEATED_APPENDS: Family = { ...listFamily(5), op: (r) => listFamily(5).op(r, r.below(2)) };

test.each([
  [
    'counter',
    [counterFamily(1, null, 5), counterFamily(-2, 7), counterFamily(3, 1, 5), UNEQUAL_ADDS],
    COUNTER_CONFLICTS,
  ],
  [
    'list',
    [listFamily(0), listFamily(5), listFamily(10), REPEATED_APPENDS],
    [...COUNTER_CONFLICTS.slice(1), 'phantom', 'forked', 'wrong-answer'],
  ],
] as const)('confirms no conflict in a valid history of a %s', (kind, families, expected) => {
  const confirmedKinds = new Set<string>();
  for (const r of listGenerators(400)) {
    const family = r.pick(families);
    const calls = drawCalls(r, family);
    const model =
      kind === 'list' ? (appendListModel(null) as Model) : register(family.initial, true);
    const confirmed = listConflicts(calls).filter((conflict) =>
      confirmPositions(calls, conflict, family.initial, kind),
    );
    if (confirmed.length > 0 && bruteForce(calls, model))
      expect.fail(JSON.stringify({ confirmed, calls }));
    for (const conflict of confirmed) confirmedKinds.add(conflict.kind);
  }
  expect(confirmedKinds).toEqual(new Set(expected));
});

/** A history may be invalid for another reason than the cited one, so these list every conflict that is true. */
test.each([
  ['add 2: ok result=2; read: ok 3', ['no-place 1', 'too-few 1']],
  ['add 2: ok result=0', ['no-place 0']],
  ['add 2: info; read: ok -2', ['no-place 1', 'no-room 1']],
  ['add 2: info; read: ok "2"', ['no-place 1']],
  ['add 2: info; read: fail observed=4', ['too-few 1']],
  ['add 2: fail; add 2: ok result=4', ['too-few 1']],
  ['add 2: ok result=2; add 2: ok result=2', ['same-answer 0 1', 'same-answer 1 0']],
  ['read: ok 2; add 2: ok result=2', ['too-few 0', 'inverted 1 0']],
  ['add 2; read: ok null', ['no-room 1']],
  ['add 2: ok result=4; add 2: ok result=2', ['too-few 0', 'inverted 1 0']],
  ['add 2: ok result=6; add 2: ok result=4', ['too-few 0', 'too-few 1', 'inverted 1 0']],
  ['add 0; read: ok 0', []],
  ['append 1; read: ok [1]; read: ok []', ['no-room 2', 'inverted 2 0', 'inverted 2 1']],
  [
    'append 1: ok result=2; read: ok [1]',
    ['too-few 0', 'wrong-answer 0 1', 'too-few 1', 'inverted 1 0'],
  ],
  ['append [1]', []],
  ['append 1: ok result=0', ['no-place 0', 'wrong-answer 0 0']],
  ['append 1: ok result=1.5', ['no-place 0', 'too-few 0']],
  ['append 1: info; read: ok "1"', ['no-place 1']],
  ['append 1: fail; read: ok [1]', ['phantom 1', 'too-few 1']],
  ['append 1; read: ok [1,1]', ['phantom 1', 'too-few 1']],
  ['append 1; read: ok null', ['no-room 1', 'inverted 1 0']],
  [
    'append 1: ok result=1; append 2: info; read: ok [2]',
    ['same-answer 0 1', 'wrong-answer 0 2', 'same-answer 1 0'],
  ],
  ['append 1: info; append 2: info; read: ok [1]; read: ok [2]', ['forked 2 3', 'forked 3 2']],
])('confirms only the true conflicts of %s', (text, expected) => {
  const calls = parseCalls(text);
  const kind = text.includes('append') ? 'list' : 'counter';
  const confirmed = listConflicts(calls)
    .filter((conflict) => confirmPositions(calls, conflict, null, kind))
    .map((conflict) =>
      Object.values(conflict)
        .slice(0, 'op' in conflict && !('read' in conflict) ? 2 : 3)
        .join(' '),
    );
  expect(confirmed).toEqual(expected);
});
