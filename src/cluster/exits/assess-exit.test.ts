import * as fc from 'fast-check';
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
  logged: exit(1, 'Error: lost the lease', '    at renew (a.js:1:1)'),
  unparsed: exit(127, 'exception error: undefined function', '  in function  a:b/1'),
  TypeError: exit(1, '  ^', 'TypeError: x is not a function', 'Node.js v24.0.0'),
  panic: exit(2, 'panic: lost the log', '', 'goroutine 1 [running]:'),
  SIGBUS: exit('SIGBUS'),
  pid1: { ...exit(139), isPid1: true },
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
               zero       one        SIGTERM    SIGKILL    assert     Error      logged     unparsed   TypeError  panic      SIGBUS     pid1       SIGSEGV
    host       note       note       note       note       note       note       note       note       note       note       note       note       note
    declared   note       note       note       note       note       note       note       note       note       note       note       note       note
    listed     note       note       note       note       note       note       note       weak       crash      note       note       weak       crash
    damage     note       note       note       note       weak       weak       weak       weak       crash      weak       weak       weak       crash
    disk       note       note       note       note       weak       weak       weak       weak       crash      weak       weak       weak       crash
    delay      note       weak       weak       weak       weak       weak       weak       weak       crash      crash      crash      crash      crash
    dependency note       note       note       note       weak       weak       weak       weak       crash      crash      crash      crash      crash
    membership note       note       note       crash      crash      weak       weak       weak       crash      crash      crash      crash      crash
    restart    note       note       note       note       weak       weak       weak       weak       crash      crash      crash      crash      crash
    completion note       crash      crash      crash      crash      crash      crash      crash      crash      crash      crash      crash      crash
    spared     note       note       note       note       weak       weak       weak       weak       weak       weak       weak       weak       weak
    abort      unknown    unknown    unknown    unknown    unknown    unknown    unknown    unknown    crash      unknown    unknown    unknown    crash
    port       unknown    unknown    unknown    unknown    unknown    unknown    unknown    unknown    crash      unknown    unknown    unknown    crash
    clock      unknown    unknown    unknown    unknown    unknown    unknown    unknown    unknown    crash      unknown    unknown    unknown    crash
    knobs      weak       weak       weak       crash      crash      weak       weak       weak       crash      crash      crash      crash      crash
    "
  `);
});

test.each<[string, number, ...string[]]>([
  ['weak', 2, 'fatal error: sync: unlock of unlocked mutex', '', 'goroutine 7 [running]:'],
  [
    'weak',
    101,
    "thread 'main' panicked at a.rs:1:1:",
    'called `Option::unwrap()` on a `None` value',
  ],
  [
    'weak',
    1,
    'Traceback (most recent call last):',
    '  File "a.py", line 1',
    'RuntimeError: release unlocked lock',
  ],
  ['note', 2, 'panic: write wal: no space left on device', '', 'goroutine 7 [running]:'],
  ['note', 2, 'wal: crc mismatch', 'panic: cannot continue', '', 'goroutine 7 [running]:'],
  [
    'note',
    134,
    'InnoDB: fdatasync() returned 5',
    'mysqld got signal 6 ;',
    ...Array<string>(60).fill('a report'),
  ],
  [
    'weak',
    134,
    'Input/output error',
    ...Array<string>(60).fill('serving'),
    'mysqld got signal 6 ;',
  ],
])('a storage fault makes this exit a %s: %i, %s', (effect, code, ...output) => {
  const sample = { ...exit(code, ...output.slice(-20)), output };
  expect([assess(sample, 'disk'), assess(sample, 'damage')]).toEqual([effect, effect]);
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

/** Each list goes from mild to bad. An unparsed trace may hide a bug, so a deliberate stop is not worse than that. */
const CHAINS: Exit[][] = [
  [
    EXITS.zero,
    EXITS.one,
    EXITS.logged,
    EXITS.Error,
    EXITS.panic,
    EXITS.pid1,
    EXITS.TypeError,
    EXITS.SIGSEGV,
  ],
  [
    EXITS.one,
    EXITS.SIGKILL,
    EXITS.assert,
    exit('SIGABRT'),
    EXITS.SIGBUS,
    exit(101),
    exit('SIGTRAP'),
    EXITS.pid1,
  ],
  [EXITS.SIGTERM, EXITS.logged, EXITS.unparsed, EXITS.pid1, exit('SIGFPE')],
  ...Object.values(EXITS).map(({ log }) => [
    exit(0, ...log),
    exit(1, ...log),
    ...(log === EXITS.unparsed.log ? [] : [exit('SIGABRT', ...log)]),
    { ...exit(139, ...log), isPid1: true },
    exit(139, ...log),
  ]),
];

test('a worse exit never gets a milder effect, whatever the circumstances', async () => {
  const rows = Object.keys(EXIT_TABLE) as Circumstance[];
  // The last rows are consulted only for a crash, and on their own.
  const circumstances = fc.oneof(
    fc.subarray(rows.slice(0, rows.indexOf('abort'))),
    fc.tuple(fc.constantFrom(...rows)),
  );
  const isMonotonic = (applicable: Circumstance[]): void => {
    for (const chain of CHAINS) {
      const ranks = chain.map((sample) =>
        ['note', 'weak', 'unknown', 'crash'].indexOf(assess(sample, ...applicable)),
      );
      expect(ranks, JSON.stringify(chain)).toEqual(ranks.toSorted((a, b) => a - b));
    }
  };
  await fc.assert(fc.property(circumstances, isMonotonic), {
    examples: rows.map((row) => [[row]]),
  });
});
