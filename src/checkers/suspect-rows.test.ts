/**
 * The operations on a subset of a register's values form a history that is valid if the whole is, and that usually
 * suffices to show a violation.
 */
import { expect, test } from 'vitest';
import { cases } from '../base/cases.case.ts';
import { random } from '../base/random.ts';
import type { History, HistoryEvent } from '../history/event.ts';
import { textToColumns } from '../history/columnar-text.case.ts';
import { checkHistory } from './check.ts';
import { checkColumnar } from './check-columnar.ts';
import { splitColumnsByKey } from './split-columns.ts';
import { suspectRows } from './suspect-rows.ts';
import { randomEvents, registerFamily } from './random-history.case.ts';

const FAMILIES = [registerFamily(0), registerFamily(3)];

/** Selects the operations with the given event indices. */
function some({ header, events }: History, selected: ReadonlySet<number>): History {
  const open = new Set<HistoryEvent['process']>();
  const kept = events.filter((event) => {
    if (event.type !== 'invoke') return open.delete(event.process);
    if (selected.has(event.index)) open.add(event.process);
    return selected.has(event.index);
  });
  return { header, events: kept, nemesis: [] };
}

function toColumnar({ header, events }: History) {
  const columnar = textToColumns(
    [header, ...events].map((line) => `${JSON.stringify(line)}\n`).join(''),
  );
  if (columnar === undefined) throw new Error('the columnar reader declined');
  return columnar;
}

const COUNT = cases(300);

test.each(FAMILIES)('keeps a valid $name valid for any subset of its values', (family) => {
  let looked = 0;
  for (let i = 0; i < COUNT; i++) {
    const r = random(`suspects/${family.name}/${i}`);
    const header = { hermes: 1 as const, initial: family.initial };
    const history: History = {
      header,
      events: randomEvents(r, family, { operationsMax: 14, sound: true }),
      nemesis: [],
    };
    const columnar = toColumnar(history);
    const [key] = splitColumnsByKey(columnar, family.initial, {}) ?? [];
    if (key === undefined || key.columns.n === 0 || checkHistory(history).valid === false) continue;
    const rows = [0, 1].map(() => key.columns.row[r.below(key.columns.n)] as number);
    const suspects = suspectRows(key.columns, rows, 1000) ?? [];
    for (const row of rows) expect(suspects).toContain(row);
    if (suspects.length === columnar.n) continue;
    looked++;
    const kept = some(history, new Set(suspects.map((row) => key.event[row] as number)));
    expect(checkHistory(kept).valid).not.toBe(false);
  }
  expect(looked).toBeGreaterThan((COUNT * 2) / 15);
});

test.each(FAMILIES)('usually selects an invalid subset of a large invalid $name', (family) => {
  const seen = { invalid: 0, shown: 0 };
  for (let i = 0; i < COUNT; i++) {
    const r = random(`named/${family.name}/${i}`);
    const header = { hermes: 1 as const, initial: family.initial };
    const history: History = { header, events: randomEvents(r, family), nemesis: [] };
    const verdict = checkColumnar(toColumnar(history), { explainMax: 0 });
    if (verdict?.valid !== false) continue;
    seen.invalid++;
    const [anomaly] = verdict.anomalies;
    const selected = new Set([...(anomaly?.operations ?? []), ...(anomaly?.optional ?? [])]);
    if (checkHistory(some(history, selected)).valid === false) seen.shown++;
  }
  expect(seen.invalid).toBeGreaterThan((COUNT * 2) / 15);
  expect(seen.shown / seen.invalid).toBeGreaterThan(0.9);
});
