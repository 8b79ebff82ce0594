import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { ExperimentCoverage, TraceLine } from './step-events.ts';
import { shorten } from './shorten.ts';
import { describeCoverage, selectLines } from './trace-text.ts';

test('a long trace keeps its fault and the steps around it, and counts the others', () => {
  for (let seed = 0; seed < cases(200); seed++) {
    const source = random(seed);
    const createStep = (_: unknown, timeNs: number): TraceLine => ({
      type: 'step',
      call: source.pick(['A', 'B']),
      service: 'api',
      timeNs,
      step: { to: 'db', text: '', shape: '', ...(source.chance(1, 2) && { isWrite: true }) },
    });
    const steps = Array.from({ length: source.between(1, 100) }, createStep);
    const at = source.below(steps.length);
    const fault: TraceLine = { type: 'fault', call: 'A', service: 'api', timeNs: at, text: '' };
    const lines = steps.toSpliced(at, 0, fault);
    const selected = selectLines(lines);
    const kept = selected.filter((line) => typeof line !== 'number');
    const own = lines.filter(({ call }) => call === 'A');
    const index = own.indexOf(fault);
    expect(kept).toEqual(lines.filter((line) => kept.includes(line)));
    expect(kept.length).toBe(1 + Math.min(18, steps.length));
    for (const near of own.slice(Math.max(0, index - 2), index + 3)) expect(kept).toContain(near);
    const counts = selected.map((line) => (typeof line === 'number' ? line : 1));
    expect(counts.reduce((a, b) => a + b)).toBe(lines.length);
  }
});

test('only the key itself is abbreviated, and not a longer one', () => {
  expect(shorten('MSET run-1 a run-12 b', 'run-1')).toBe('MSET KEY a run-12 b');
});

test('a shortened statement keeps the value in which it differs from a similar one', () => {
  const columns = Array.from({ length: 30 }, (_, i) => `"column_${i}"`);
  const update = (changed?: string) =>
    `UPDATE flags SET ${columns.map((each) => `${each} = ${each === changed}`).join(', ')} WHERE name = 'run-1'`;
  for (const column of columns) {
    const text = shorten(update(column), 'run-1', 110, [update()]);
    expect(text).toMatch(/^UPDATE flags SET .*… .*name = 'KEY'$/);
    expect(text).toContain(`${column} = true`);
    expect(text.length).toBeLessThanOrEqual(110);
  }
  expect(
    shorten(`SELECT ${columns.join(', ')} FROM flags ORDER BY ${columns.join(', ')}`, ''),
  ).toContain('FROM flags');
});

test.each([1, 30])('a long trace shows the writes to %d tables that both calls read', (tables) => {
  const createCall = (call: string): TraceLine[] =>
    [
      ...Array.from({ length: tables }, (_, i) => `SELECT total FROM carts_${i} WHERE name = ?`),
      ...Array.from({ length: 40 }, (_, i) => `INSERT INTO audit_${i % 20} VALUES (?)`),
      ...Array.from({ length: tables }, (_, i) => `UPDATE carts_${i} SET total = ?`),
    ].map((shape) => ({
      type: 'step',
      call,
      service: 'api',
      timeNs: 0,
      step: { to: 'db', text: shape, shape, ...(!shape.startsWith('SELECT') && { isWrite: true }) },
    }));
  const fault: TraceLine = { type: 'fault', call: 'A', service: 'api', timeNs: 0, text: '' };
  const lines = createCall('A').toSpliced(tables, 0, fault, ...createCall('B'));
  const needed = tables === 1 ? /carts/ : /UPDATE/;
  const conflicts = lines.filter((line) => line.type === 'step' && needed.test(line.step.text));
  const selected = selectLines(lines);
  expect(conflicts.filter((line) => !selected.includes(line))).toEqual([]);
});

test('a shortened statement keeps the field that is wrong, and not a timestamp', () => {
  const filler = Array.from({ length: 12 }, (_, i) => `"column_${i}" = 0`).join(', ');
  const update = (time: string) =>
    `UPDATE carts SET ${filler}, "at" = '2027-01-01T${time}Z', ${filler}, "sub_total" = 10, ${filler}`;
  const text = shorten(update('10:00:01'), '', 110, [update('10:00:02')], ['subTotal']);
  expect(text).toContain('"sub_total" = 10');
  expect(text).not.toContain('10:00:01');
});

test('the brief coverage keeps only the gaps that the user can close', () => {
  const coverage: ExperimentCoverage = {
    schedules: {},
    dependencies: [],
    isAlone: false,
    gaps: [
      '1,200 optional experiments',
      '1 more sequence of calls',
      'the connections that use TLS',
    ],
    requests: { total: 2, undisturbed: ['api → db SELECT'] },
    traps: { resets: 0, kills: 0, unrepeated: 3 },
  };
  expect(describeCoverage(coverage)).toHaveLength(6);
  expect(describeCoverage(coverage, true, true)).toEqual([
    '1 of 2 recurring requests disturbed',
    'not covered: the connections that use TLS',
  ]);
  expect(describeCoverage(coverage, false, true)).toEqual([
    'not covered: the connections that use TLS',
  ]);
});
