/** Compares the checker with the reference implementation on small random histories. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { anomaliesAgainst, analyzeTxns } from './analyze.ts';
import { checkTxnHistory } from './check-transactions.ts';
import { impliedBy, refutedModels } from './models.ts';
import { LEVELS, type Level, corrupt, runStore } from './store.case.ts';
import { bruteSerial, referenceCycles } from './reference.case.ts';
import { type TxnKind, type Txns, TXN_KINDS } from '../../history/columnar/txns.ts';
import { projectKeys } from './sub-history.ts';
import { toTxnColumns } from './txns.ts';
import { verifyAnomalies } from './verify-anomaly.ts';
import type { KeyAssumption } from './version-order.ts';

const CASES = cases(400, 400);

interface Case {
  readonly kind: TxnKind;
  readonly level: Level;
  readonly damaged: boolean;
  readonly events: HistoryEvent[];
}

function makeCase(i: number, txnsMax = 6): Case {
  const r = random(`elle/${i}`);
  const kind = TXN_KINDS[i % 2] as TxnKind;
  const level = LEVELS[r.below(LEVELS.length)] as Level;
  const events = runStore(r, {
    kind,
    level,
    txns: 3 + r.below(txnsMax - 2),
    clients: 1 + r.below(4),
    keys: 1 + r.below(3),
    microsMax: 4,
    crashed: r.below(2) * 20,
    aborted: r.below(2) * 15,
  });
  const damaged = r.below(3) === 0;
  return { kind, level, damaged, events: damaged ? corrupt(r, events) : events };
}

const CYCLE = /^(G0|G1c|G-single-item|G-nonadjacent-item|G2-item)(-process|-realtime)?$/;

function cyclesAmong(names: Iterable<string>): string[] {
  return [...impliedBy([...names].filter((name) => CYCLE.test(name)))]
    .filter((name) => CYCLE.test(name))
    .toSorted();
}

describe('small random histories', () => {
  test('finds the same cycle classes as exhaustive enumeration', () => {
    const met = new Map<string, number>();
    for (let i = 0; i < CASES; i++) {
      const { kind, events } = makeCase(i);
      const found = cyclesAmong(analyzeTxns(toTxnColumns(events, kind)).found.keys());
      const slow = cyclesAmong(referenceCycles(events, kind));
      expect(found, `case ${i}: ${JSON.stringify(events)}`).toEqual(slow);
      for (const name of slow) met.set(name, (met.get(name) ?? 0) + 1);
    }
    // Require each class to occur, because it would otherwise go untested.
    for (const name of ['G0', 'G1c', 'G-single-item', 'G2-item', 'G-single-item-realtime'])
      expect(met.get(name) ?? 0, name).toBeGreaterThan(3);
  });

  test('accepts serializable histories and rejects list histories without a serial order', () => {
    let serial = 0;
    let broken = 0;
    for (let i = 0; i < CASES; i++) {
      const { kind, events } = makeCase(i, 5);
      const { found } = analyzeTxns(toTxnColumns(events, kind));
      const refuted = refutedModels(found.keys());
      for (const realtime of [true, false]) {
        const model = realtime ? 'strong-serializable' : 'serializable';
        const order = bruteSerial(events, kind, realtime);
        if (order) serial++;
        else broken++;
        if (order)
          expect(refuted.has(model), `${model}, case ${i}: ${JSON.stringify(events)}`).toBe(false);
        else if (kind === 'list-append')
          expect(refuted.has(model), `${model}, case ${i}: ${JSON.stringify(events)}`).toBe(true);
      }
    }
    expect(Math.min(serial, broken)).toBeGreaterThan(CASES / 10);
  });

  test('refutes a model only if it is also violated when the indeterminate transactions abort', () => {
    let dependent = 0;
    for (let i = 0; i < CASES; i++) {
      const { kind, events } = makeCase(i, 12);
      const r = random(`indeterminate/${i}`);
      const lost = new Set(events.filter(({ type }) => type === 'ok' && r.chance(1, 3)));
      const analyze = (type: 'info' | 'fail'): Set<string> => {
        const ended = events.map((e) => (lost.has(e) || e.type === 'info' ? { ...e, type } : e));
        return refutedModels(analyzeTxns(toTxnColumns(ended, kind)).found.keys());
      };
      const ifIndeterminate = analyze('info');
      const ifAborted = analyze('fail');
      expect(
        [...ifIndeterminate].filter((model) => !ifAborted.has(model)),
        `case ${i}`,
      ).toEqual([]);
      if (ifIndeterminate.has('read-committed') && !ifAborted.has('read-uncommitted')) dependent++;
    }
    expect(dependent).toBeGreaterThan(CASES / 50);
  });

  test('never reports a violation of the isolation level that a store provides', () => {
    const promises: Partial<Record<Level, string>> = {
      serial: 'strong-serializable',
      si: 'snapshot-isolation',
      rc: 'read-committed',
    };
    for (let i = 0; i < CASES; i++) {
      const { kind, level, damaged, events } = makeCase(i, 30);
      // In that store, a list shows a transaction's own appends before their position is decided.
      if (kind === 'list-append' && level === 'rc') continue;
      const promised = damaged ? undefined : promises[level];
      if (promised === undefined) continue;
      const { found } = analyzeTxns(toTxnColumns(events, kind));
      expect(refutedModels(found.keys()).has(promised), `case ${i}: ${[...found.keys()]}`).toBe(
        false,
      );
    }
  });

  test.each([[[]], [['wfr-keys']], [['sequential-keys']], [['linearizable-keys']]] as const)(
    'accepts a serial store under %j and verifies every verdict',
    (assumed) => {
      const verdicts = new Map<string, number>();
      for (let i = 0; i < CASES / 2; i++) {
        const { kind, level, damaged, events } = makeCase(i, 25);
        const history = { header: { hermes: 1 as const }, events, nemesis: [] };
        const verdict = checkTxnHistory(history, { kind, keyAssumptions: assumed });
        verdicts.set(String(verdict.valid), (verdicts.get(String(verdict.valid)) ?? 0) + 1);
        const results = `case ${i}: ${'why' in verdict ? verdict.why : ''} ${JSON.stringify(events)}}`;
        if (level === 'serial' && !damaged) expect(verdict.valid, results).not.toBe(false);
        if (verdict.valid === 'unknown') expect(verdict.reason, results).toBe('nothing-to-check');
        if (verdict.valid === true) expect(verdict.weak ?? verdict.power, results).toBeTruthy();
      }
      expect(Math.min(verdicts.get('true') ?? 0, verdicts.get('false') ?? 0)).toBeGreaterThan(
        CASES / 50,
      );
    },
  );

  test('rejects linearizable-keys for lists exactly when a single key is not linearizable', () => {
    const met = { broken: 0, fine: 0 };
    for (let i = 0; i < CASES; i += 2) {
      const { kind, events } = makeCase(i, 8);
      expect(kind).toBe('list-append');
      const txns = toTxnColumns(events, kind);
      const isRefuted = (part: Txns, model: string, assumed: readonly KeyAssumption[]): boolean =>
        refutedModels(analyzeTxns(part, assumed).found.keys()).has(model);
      const isBroken = txns.keyNames.some((_, k) =>
        isRefuted(projectKeys(txns, k, k + 1), 'strong-serializable', []),
      );
      const results = `case ${i}: ${JSON.stringify(events)}`;
      const refuted = isRefuted(txns, 'serializable', ['linearizable-keys']);
      if (isBroken) expect(refuted, results).toBe(true);
      else if (!isRefuted(txns, 'strong-serializable', [])) expect(refuted, results).toBe(false);
      met[isBroken ? 'broken' : 'fine']++;
    }
    expect(Math.min(met.broken, met.fine)).toBeGreaterThan(CASES / 20);
  });

  test('rejects tampered evidence', () => {
    let tampered = 0;
    for (let i = 0; i < CASES / 4; i++) {
      const { kind, events } = makeCase(i, 15);
      const txns = toTxnColumns(events, kind);
      const anomalies = anomaliesAgainst(['strict-serializable'], analyzeTxns(txns));
      for (const anomaly of anomalies) {
        expect(
          verifyAnomalies(txns, [anomaly]),
          `case ${i}: ${JSON.stringify(anomaly)} ${JSON.stringify(events)}`,
        ).toBeUndefined();
        const cycle = anomaly.detail?.['cycle'] as readonly { kind: string }[] | undefined;
        if (cycle === undefined) continue;
        const turned = { ...anomaly, detail: { cycle: cycle.toReversed() } };
        if (cycle.length > 2) expect(verifyAnomalies(txns, [turned])).toBeDefined();
        const renamed = { ...anomaly, type: anomaly.type.startsWith('G0') ? 'G1c' : 'G0' };
        expect(verifyAnomalies(txns, [renamed])).toBeDefined();
        tampered++;
      }
    }
    expect(tampered).toBeGreaterThan(10);
  });
});
