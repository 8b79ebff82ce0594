/** Each isolation level must be proved exactly when brute force finds a commit order, and refuted otherwise. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { TXN_KINDS, type TxnKind, type Txns } from '../../history/columnar/txns.ts';
import type { Anomaly } from '../verdict.ts';
import { arbitraryHistory } from './arbitrary.case.ts';
import { AXIOMS, satisfiesAxioms } from './axioms.case.ts';
import { checkTxnColumns } from './check-transactions.ts';
import { decideLevel } from './decide-level.ts';
import { delayedHistory } from './delayed.case.ts';
import { inferRegister } from './infer-register.ts';
import { LEVELS, type Level, NO_SERIAL_ORDER, STRICT, violationOf } from './levels.ts';
import { corrupt, runStore } from './store.case.ts';
import { type MicroOp, toTxnColumns } from './txns.ts';
import { verifyAnomalies } from './verify-anomaly.ts';
import { verifyCommitOrder } from './verify-commit-order.ts';
import { casesOf } from './verify-refutation.ts';

const CASES = cases(250);

/** Parses transactions such as `w a 1, r b 2`. A prefix such as `0:` names the process. All processes overlap. */
function parse(...txns: readonly string[]): Txns {
  const parsed = txns.map((text, t) => {
    const [micros = '', client = `own ${t}`] = text.split(': ').toReversed();
    const value = micros.split(', ').map((micro): MicroOp => {
      const [f = '', key = '', v] = micro.split(' ');
      return [f, key, v === 'nil' ? null : Number(v)];
    });
    return { process: t, f: 'txn', value, time: 0, untimedClient: client };
  });
  const events = (['invoke', 'ok'] as const).flatMap((type) =>
    parsed.map((txn) => ({ ...txn, type })),
  );
  return toTxnColumns(
    events.map((event, index): HistoryEvent => ({ ...event, index })),
    'rw-register',
  );
}

function anomalyOf(txns: Txns, model: string): Anomaly | undefined {
  const verdict = checkTxnColumns(txns, { consistencyModels: [model] });
  expect(
    verdict.valid === false || (verdict.valid === true && verdict.proved),
    JSON.stringify(verdict),
  ).toBe(true);
  return verdict.valid === false ? verdict.anomalies[0] : undefined;
}

const HALF_OF_EACH = ['w a 1, w b 1', 'w a 2, w b 2', 'r a 2, r b 1'];
const INITIAL = 'w a 1, w b 1';

describe.each(TXN_KINDS)('small %s histories', (kind: TxnKind) => {
  const histories = Array.from({ length: CASES }, (_, i) => {
    const r = random(`levels/${i}`);
    return arbitraryHistory(r, kind, 3 + r.below(5));
  });

  test.each(Object.keys(AXIOMS))('agree with brute force on %s', (model) => {
    const outcomes = new Set<unknown>();
    for (const [i, events] of histories.entries()) {
      const request = { consistencyModels: [model], verdictOnly: i % 8 > 0 };
      const verdict = checkTxnColumns(toTxnColumns(events, kind), request);
      if (verdict.valid === 'unknown' && verdict.reason === 'nothing-to-check') continue;
      const outcome = verdict.valid === true ? verdict.proved || 'not proved' : verdict.valid;
      if (outcome !== satisfiesAxioms(events, kind, model))
        expect.fail(`case ${i}: ${JSON.stringify(verdict)} for ${JSON.stringify(events)}`);
      outcomes.add(outcome);
    }
    // The generator never reads uncommitted registers, which is all that read committed forbids.
    expect(outcomes.size).toBe(kind === 'rw-register' && model === 'read-committed' ? 1 : 2);
  });
});

test.each([
  [
    'monotonic-atomic-view',
    'strong-session-read-committed',
    HALF_OF_EACH.with(2, 'r a 2, r b 1, r a 2'),
  ],
  ['read-committed-biswas', 'monotonic-atomic-view', ['w a 1', 'w a 2, r a 1']],
  ['read-atomic', 'read-committed-biswas', HALF_OF_EACH],
  ['read-atomic-biswas', 'serializable', ['0: w a 1', '0: w a 2', '0: r a 1']],
  [
    'causal-cerone',
    'read-atomic-biswas',
    ['w a 1', 'r a 1, w a 2', 'r a 2, w b 1', 'r b 1, r a 1'],
  ],
  ['causal-biswas', 'read-atomic-biswas', ['0: w a 1', '0: w a 2', '1: r a 2', '1: r a 1']],
  [
    'prefix',
    'causal-biswas',
    [INITIAL, 'r a 1, w a 2', 'r b 1, w b 2', 'r a 2, r b 1', 'r a 1, r b 2'],
  ],
  ['snapshot-isolation', 'prefix', [INITIAL, 'r a 1, w b 2, w c 1', 'r b 1, w a 2, w c 2']],
  ['serializable', 'strong-session-snapshot-isolation', [INITIAL, 'r a 1, w b 2', 'r b 1, w a 2']],
])('a history can violate %s and satisfy %s', (violated, satisfied, txns) => {
  expect(anomalyOf(parse(...txns), violated)?.type).toBe(`not-${violated}`);
  expect(anomalyOf(parse(...txns), satisfied)).toBeUndefined();
});

test('names the weakest violated model, but keeps the name no-serial-order for strict serializability', () => {
  expect(anomalyOf(parse(...HALF_OF_EACH), 'serializable')?.type).toBe('not-read-atomic');
  expect(anomalyOf(parse(...HALF_OF_EACH), 'parallel-snapshot-isolation')?.type).toBe(
    'not-read-atomic',
  );
  expect(checkTxnColumns(parse(...HALF_OF_EACH))).toMatchObject({
    anomalies: [{ type: NO_SERIAL_ORDER }],
    consistency: { not: ['read-atomic', 'repeatable-read'] },
  });
});

describe('long histories', () => {
  const SHAPES = [
    { keys: 3, clients: 12, microsMax: 3 },
    { keys: 30, clients: 60, microsMax: 4 },
    { keys: 8, clients: 10, microsMax: 12 },
  ];

  test.each([
    ['strict-serializable', {}],
    ['strong-snapshot-isolation', { snapshots: true }],
    ['serializable', { staleness: 50 }],
    ['causal-cerone', { snapshots: true, staleness: 50 }],
    ['strong-session-serializable', { untimed: true }],
    ['strong-session-snapshot-isolation', { snapshots: true, untimed: true }],
    ['causal-biswas', { snapshots: true, untimed: true }],
  ])('are proved to satisfy %s', (model, store) => {
    for (const shape of SHAPES) {
      const events = delayedHistory(random('long'), { txns: 1500, ...shape, ...store });
      const verdict = checkTxnColumns(toTxnColumns(events, 'rw-register'), {
        consistencyModels: [model],
      });
      expect(verdict).toMatchObject({ valid: true, proved: true, consistency: { incomplete: [] } });
    }
  });

  test('of a store with snapshot isolation satisfy every weaker level', () => {
    for (let i = 0; i < CASES / 5; i++) {
      const r = random(`hierarchy/${i}`);
      const shape = { txns: 60, clients: 2 + r.below(8), keys: 2 + r.below(6), microsMax: 4 };
      const events = delayedHistory(r, { ...shape, snapshots: true, staleness: r.below(20) });
      const inference = inferRegister(toTxnColumns(events, 'rw-register'));
      for (const level of LEVELS.filter(({ rule, order }) => rule !== 'serial' && order === 'none'))
        expect(decideLevel(inference, level).outcome, `${level.model}, case ${i}`).toBe('proved');
    }
  });

  test('yield a small counterexample for a stale read that Elle misses', () => {
    const sizes = [40, 400, 2000].flatMap((txns) =>
      Array.from({ length: 8 }, (_, i) => {
        const shape = {
          kind: 'rw-register',
          level: 'serial',
          clients: 5,
          keys: 4,
          microsMax: 3,
        } as const;
        const events = runStore(random(`old/${i}`), {
          ...shape,
          crashed: 0,
          aborted: 2,
          writesPerKey: 20,
          txns,
        });
        const anomaly = anomalyOf(
          toTxnColumns(corrupt(random(`old/${i}`), events), 'rw-register'),
          STRICT.model,
        );
        return anomaly?.type === NO_SERIAL_ORDER ? [anomaly.operations.length] : [];
      }).flat(),
    );
    expect(sizes.length).toBeGreaterThan(5);
    expect(Math.max(...sizes)).toBeLessThan(8);
  });

  test('are valid but not proved if the search runs out of steps, or unknown if a proof is required', () => {
    const txns = toTxnColumns(
      delayedHistory(random(1), { txns: 300, keys: 3, clients: 12, microsMax: 3 }),
      'rw-register',
    );
    const request = { consistencyModels: ['serializable'], limits: { steps: 10 } };
    expect(checkTxnColumns(txns, request)).toMatchObject({
      valid: true,
      proved: false,
      consistency: { incomplete: ['serializable'] },
    });
    expect(checkTxnColumns(txns, { ...request, requireProof: true })).toMatchObject({
      valid: 'unknown',
      reason: 'not-proved',
    });
  });
});

describe('the verifiers', () => {
  const level = (model: string): Level => LEVELS.find((each) => each.model === model) as Level;

  test('reject a refutation with a missing case, a wrong edge or a level that allows its cycles', () => {
    const txns = parse(INITIAL, 'r a 1, w b 2', 'r b 1, w a 2');
    const anomaly = anomalyOf(txns, 'serializable') as Anomaly;
    const all = casesOf(anomaly);
    const verify = (changed: typeof all, type = anomaly.type): string | undefined =>
      verifyAnomalies(txns, [{ ...anomaly, type, detail: { cases: changed } }]);
    expect(verify(all)).toBeUndefined();
    for (const i of all.keys())
      expect(verify(all.toSpliced(i, 1))).toContain('avoids all of the cycles');
    expect(
      verify(
        all.map((each) => ({ ...each, cycle: each.cycle.map((edge) => ({ ...edge, value: 9 })) })),
      ),
    ).toContain('is not in the history');
    for (const weaker of LEVELS.filter(({ rule }) => rule !== 'serial'))
      expect(verify(all, violationOf(weaker))).toContain('allows one of the cycles');
  });

  test.each([
    ['serializable', [0, 1, 2], 'reads a value from key b'],
    ['serializable', [0, 1], 'is missing'],
    ['serializable', [0, 1, 1], 'appears twice'],
    ['snapshot-isolation', [~0, 0, ~1, ~2, 1, 2], 'writes key c concurrently'],
    ['prefix', [~0, 0, 1, ~1], 'commits before it starts'],
    [
      'strong-session-snapshot-isolation',
      [~0, 0, ~1, ~2, 1, 2],
      'follows a later transaction of its process',
    ],
  ])('reject for %s the order %j', (model, order, problem) => {
    const txns = parse(INITIAL, '0: r a 1, w b 2, w c 1', '0: r b 1, w a 2, w c 2');
    expect(verifyCommitOrder(txns, Int32Array.from(order), level(model))).toContain(problem);
    expect(
      verifyCommitOrder(txns, Int32Array.of(~0, 0, ~1, ~2, 1, 2), level('prefix')),
    ).toBeUndefined();
  });

  test('reject an order that contradicts real time', () => {
    const shape = {
      kind: 'rw-register',
      level: 'serial',
      clients: 1,
      keys: 50,
      microsMax: 1,
    } as const;
    const txns = toTxnColumns(
      runStore(random(1), { ...shape, txns: 2, crashed: 0, aborted: 0 }),
      'rw-register',
    );
    expect(verifyCommitOrder(txns, Int32Array.of(1, 0), STRICT)).toContain('completed before');
    expect(verifyCommitOrder(txns, Int32Array.of(1, 0), level('serializable'))).toBeUndefined();
  });
});
