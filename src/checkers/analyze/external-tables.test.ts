/** Tests tables exported by spreadsheets, databases and test programs. */
import { describe, expect, test } from 'vitest';
import { checkText, testFormats } from './external.case.ts';

const table = (...lines: readonly string[]): string => lines.join('\n');

/** Builds rows that write 1, write 2 and read. Each row has its timestamps and the corresponding entry of `cells`. */
const timed = (names: string, read: number, ...cells: readonly string[]): string =>
  table(
    `client,op,value,${names}`,
    ...['0,write,1', '0,write,2', `1,read,${read}`].map((row, i) => `${row},${cells[i]}`),
  );

describe('row order', () => {
  const newest = (read: number, times: readonly string[]): string =>
    table(
      'time,client,type,op,value',
      ...['0,invoke,write,1', '0,ok,write,1', '0,invoke,write,2', '0,ok,write,2']
        .concat('1,invoke,read,', `1,ok,read,${read}`)
        .map((row, i) => `${times[i]},${row}`)
        .toReversed(),
    );
  testFormats({
    'newest first': (read) => newest(read, ['1', '2', '3', '4', '5', '6']),
    'newest first, with a coarse clock': (read) =>
      newest(read, ['12:00:01', '12:00:01', '12:00:02', '12:00:02', '12:00:03', '12:00:03']),
    'newest first, across midnight': (read) =>
      newest(read, ['23:59:58', '23:59:59', '23:59:59.5', '00:00:01', '00:00:02', '00:00:03']),
    'across midnight': (read) =>
      timed('start,end', read, '23:59:57,23:59:58', '23:59:59,00:00:01', '00:00:02,00:00:03'),
    'minutes and seconds across an hour boundary': (read) =>
      timed('start,end', read, '59:57.0,59:58.0', '59:59.0,00:01.5', '00:02.0,00:03.0'),
    'dates in a separate column': (read) =>
      timed(
        'date,start,end',
        read,
        '1.3.2026,22:00:00,22:00:01',
        '1.3.2026,23:00:00,23:00:01',
        '2.3.2026,09:00:00,09:01:00',
      ),
  });

  test('reports a possible clock reset as ambiguous', async () => {
    const output = await checkText(
      timed('start,end', 1, '12:59:57,12:59:58', '12:59:59,1:00:01', '1:00:02,1:00:03'),
    );
    expect(output).toMatch(
      /^rejected: .*line 3: the times jump backward, and it is unclear whether the clock passed into the next day/,
    );
  });
});

describe('multiple runs', () => {
  const runs = (name: string, read: number, later = 0): string =>
    table(
      `${name},client,op,value,start,end`,
      '1,0,write,1,1,2',
      '1,1,read,1,3,4',
      `2,0,write,2,${later + 1},${later + 2}`,
      `2,1,read,${read},${later + 3},${later + 4}`,
    );

  test.each([
    ['run', 0],
    ['Trial No', 10],
    ['iteration', 0],
    ['seed', 0],
  ])('checks runs separately when identified by %s and offset by %d', async (name, later) => {
    const output = await checkText(runs(name, 2, later));
    expect(output).toMatch(/^true/);
    expect(output).toContain(`the column ${name} identifies several runs`);
    expect(await checkText(runs(name, 1, later))).toMatch(
      /^false\n.*by process 1 of run 2 returned 1/,
    );
  });

  test('treats consecutive rounds as one history unless --map says otherwise', async () => {
    const text = runs('round', 2, 10).replace('2,0,write,2', '2,0,write,3');
    const output = await checkText(text.replace('read,2', 'read,1').replace('write,3', 'read,1'));
    expect(output).toMatch(/^true/);
    expect(output).toContain('--map run=round if each is a separate run');
    const alone = text.replace('read,2', 'read,1').replace('write,3', 'read,1');
    expect(await checkText(alone, { map: 'run=round' })).toMatch(/^false\n.*was never written/);
  });

  test('detects a second run in the middle of a large table', async () => {
    const row = (run: number, i: number): string =>
      `${run},0,${i % 2 === 0 ? 'write' : 'read'},${i >> 1},${2 * i},${2 * i + 1}`;
    const all = Array.from({ length: 200 }, (_, i) => row(i < 100 ? 1000 : 1001, i % 100));
    expect(await checkText(table('run,client,op,value,start,end', ...all))).toMatch(
      /^true\n[^]*identifies several runs/,
    );
  });
});

describe('detecting failed writes', () => {
  test.each([
    ['errno', '', '110'],
    ['errno', '0', '110'],
    ['error_code', '', '504'],
    ['sqlstate', '00000', '40001'],
    ['exit_code', '0', '124'],
    ['code', '0', '14'],
    ['code', '', '14'],
    ['failed', 'false', 'true'],
    ['timeout', '0', '1'],
    ['err', '<nil>', 'EOF'],
  ])('uses the column %s with values "%s" and "%s"', async (name, good, bad) => {
    const encoded = (second: string): string =>
      timed(`start,end,${name}`, 1, `1,2,${good}`, `3,4,${second}`, `5,6,${good}`);
    expect(await checkText(encoded(bad))).toMatch(/^true/);
    expect(await checkText(encoded(good))).toMatch(/^false\n.*returned 1/);
  });

  test('uses an error column next to the end time', async () => {
    const encoded = (error: string): string =>
      table(
        'client,event,op,value,error',
        '0,call,write,1,',
        '0,return,write,1,',
        '0,call,write,2,',
        `0,return,write,2,${error}`,
        '1,call,read,,',
        '1,return,read,1,',
      );
    expect(await checkText(encoded('timeout'))).toMatch(/^true/);
    expect(await checkText(encoded(''))).toMatch(/^false\n.*returned 1/);
  });
});

describe('durations', () => {
  test.each([
    ['start_s,latency_s', '1,8.9e-05', '2,8.9e-05', '3,8.9e-05', '2,1.5'],
    ['start_ms,took', '1,5 µs', '2,5 µs', '3,5 µs', '2,1.5ms'],
    ['start,took', '09:00:01,PT0.5S', '09:00:02,PT0.5S', '09:00:03,PT0.5S', '09:00:02,PT1.5S'],
    ['start,took', '09:00:01,0:00:00.5', '09:00:02,0:00:00.5', '09:00:03,PT0.5S', '09:00:02,1m2s'],
  ])('%s: %s', async (names, one, two, three, long) => {
    expect(await checkText(timed(names, 1, one, two, three))).toMatch(/^false\n.*returned 1/);
    expect(await checkText(timed(names, 1, one, long, three))).toMatch(/^true/);
  });

  test('reports durations with a unit as ambiguous if the timestamps have none', async () => {
    const output = await checkText(timed('start,latency_ms', 1, '1,5', '20,5', '30,5'));
    expect(output).toContain(
      'line 2: the start is 1, but its unit is unknown. Add the unit to the column name',
    );
  });
});
