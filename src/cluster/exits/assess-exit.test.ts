import { expect, test } from 'vitest';
import { type Circumstance, EXIT_TABLE, type Exit, assessExit } from './assess-exit.ts';

const exit = (status: number | string, ...log: string[]): Exit =>
  typeof status === 'number'
    ? { node: 'n1', code: status, signal: null, log }
    : { node: 'n1', code: null, signal: status, log };

const EXITS = {
  zero: exit(0),
  one: exit(1),
  SIGTERM: exit('SIGTERM'),
  SIGKILL: exit('SIGKILL'),
  assert: exit(1, 'assert failed: index <= last'),
  Error: exit(1, '  ^', 'Error: read ECONNRESET', 'Node.js v24.0.0'),
  TypeError: exit(1, '  ^', 'TypeError: x is not a function', 'Node.js v24.0.0'),
  panic: exit(2, 'panic: lost the log', '', 'goroutine 1 [running]:'),
  SIGSEGV: exit(139),
};

function assess(sample: Exit, ...circumstances: Circumstance[]): string {
  const event = assessExit(sample, Object.fromEntries(circumstances.map((each) => [each, each])));
  return event.type === 'exit' ? 'crash' : event.effect;
}

test('the effect of each exit in each circumstance', () => {
  const rows = (Object.keys(EXIT_TABLE) as Circumstance[]).map((row) => [
    row,
    ...Object.values(EXITS).map((sample) => assess(sample, row)),
  ]);
  const lines = [['', ...Object.keys(EXITS)], ...rows].map((cells) =>
    cells
      .map((cell) => cell.padEnd(11))
      .join('')
      .trimEnd(),
  );
  expect(`\n${lines.join('\n')}\n`).toMatchInlineSnapshot(`
    "
               zero       one        SIGTERM    SIGKILL    assert     Error      TypeError  panic      SIGSEGV
    host       note       note       note       note       note       note       note       note       note
    declared   note       note       note       note       note       note       note       note       note
    delay      note       weak       weak       weak       weak       weak       crash      crash      crash
    dependency note       note       note       note       note       weak       crash      crash      crash
    damage     note       note       note       note       note       weak       weak       note       note
    disk       note       note       note       note       note       weak       weak       note       note
    membership note       note       note       crash      crash      weak       crash      crash      crash
    restart    note       note       note       note       note       weak       crash      crash      crash
    completion note       crash      crash      crash      crash      crash      crash      crash      crash
    spared     note       note       note       note       note       weak       weak       weak       weak
    abort      unknown    unknown    unknown    unknown    unknown    unknown    crash      unknown    unknown
    port       unknown    unknown    unknown    unknown    unknown    unknown    crash      unknown    unknown
    clock      unknown    unknown    unknown    unknown    unknown    unknown    crash      unknown    unknown
    knobs      weak       weak       weak       crash      crash      weak       crash      crash      crash
    "
  `);
});

test('an exit without a circumstance is a crash', () => {
  expect(new Set(Object.values(EXITS).map((sample) => assess(sample)))).toEqual(new Set(['crash']));
});

test('the first circumstance that excuses an exit decides', () => {
  expect(assess(EXITS.one, 'restart', 'delay')).toBe('weak');
  expect(assess(EXITS.one, 'declared', 'delay')).toBe('note');
  expect(assess(EXITS.SIGKILL, 'membership', 'restart')).toBe('note');
});

test('a circumstance remains when the exit is assessed again after its end', () => {
  const excused = assessExit(EXITS.one, { dependency: 'during the restart of db' });
  expect(assessExit(excused, { dependency: undefined })).toEqual(excused);
});
