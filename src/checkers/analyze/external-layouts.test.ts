/** Tests equal times, tables that are separated by spaces, and a cas that responds with the register's value. */
import { describe, expect, test } from 'vitest';
import { checkText, rows } from './external.case.ts';

const table = (...lines: readonly string[]): string => lines.join('\n');

describe('an operation that starts when another ends', () => {
  const HEADER = 'client,op,value,start,end';
  const register = (read: number, ...more: readonly string[]): string =>
    table(HEADER, '0,write,1,0,4', '1,write,2,5,8', `2,read,${read},8,9`, ...more);

  test.each([
    ['a register', register(1)],
    ['a queue', table(HEADER, '0,enqueue,1,0,1', '1,enqueue,2,1,2', '0,dequeue,2,2,3')],
    ['fractions', table(HEADER, '0,write,1,0.1,0.2', '1,write,2,0.3,0.4', '0,read,1,0.4,0.5')],
    [
      'events that are grouped by client',
      rows(
        [
          [1, 'read', 1, 8, 9],
          [0, 'write', 1, 0, 4],
          [0, 'write', 2, 5, 8],
        ].flatMap(([process, f, value, start, end]) => [
          { process, type: 'invoke', f, value: f === 'read' ? null : value, time: start },
          { process, type: 'ok', f, value, time: end },
        ]),
      ),
    ],
  ])('may follow it or overlap it: %s', async (name, text) => {
    const model = name === 'a queue' ? 'queue' : undefined;
    expect(await checkText(text, { model })).toMatch(
      /^unknown\n.*valid with --assume ties=overlap; invalid with --assume ties=sequential/,
    );
    const assuming = (ties: string): Promise<string> =>
      checkText(text, { model, assumptions: { ties } });
    expect(await assuming('overlap')).toMatch(/^true/);
    expect(await assuming('sequential')).toMatch(/^false/);
  });

  test('does not matter if both readings agree', async () => {
    expect(await checkText(register(2))).toMatch(/^true/);
    expect(await checkText(register(3))).toMatch(/^false/);
  });

  test('overlaps it if an operation takes less than a tick', async () => {
    const text = register(1, '0,read,2,10,10');
    expect(await checkText(text)).toMatch(/^true/);
    expect(await checkText(text, { assumptions: { ties: 'sequential' } })).toMatch(/^false/);
  });

  test('overlaps it if many operations end in the same tick', async () => {
    const reads = Array.from({ length: 20 }, (_, i) => `${3 + i},read,2,${10 + i},40`);
    expect(await checkText(register(1, ...reads))).toMatch(/^true/);
  });
});

describe('numbered columns that are separated by spaces', () => {
  const map = 'process=1,start=2,end=3,f=4,value=5';
  const body = (read: number): string[] => ['0 1 2 write 1', '0 3 4 write 2', `1 5 6 read ${read}`];

  test.each<[string, (read: number) => string]>([
    ['alone', (read) => table(...body(read))],
    ['below a title', (read) => table('nightly run', '', ...body(read))],
    ['below names', (read) => table('client start end what item', ...body(read))],
    ['among comments', (read) => table('# 2 clients 1 register', ...body(read), '# the end')],
    [
      'aligned',
      (read) => table('0   1   2  write  1', '0  30  40  write  2', `1 500 600  read   ${read}`),
    ],
  ])('are read %s', async (_, form) => {
    expect(await checkText(form(1), { map })).toMatch(/^false\n.*returned 1/);
    expect(await checkText(form(2), { map })).toMatch(/^true/);
  });

  test.each(['1 7 8 write two words', '1 7 read'])('are ambiguous in "%s"', async (row) => {
    expect(await checkText(table(...body(2), row), { map })).toMatch(
      /^rejected: history, line 4: the row has \d cells but the table has 5 columns/,
    );
  });
});

describe('a cas that responds with the value of the register', () => {
  const history = (current: string, repeatsExpected: boolean, name: string): string =>
    rows(
      [
        ['put', { value: 'a' }, {}],
        ['cas', { expect: 'a', value: 'b' }, { value: 'b', swapped: true }],
        ['put', { value: 'c' }, {}],
        [
          'cas',
          { expect: 'b', value: 'd' },
          { ...(repeatsExpected && { expect: 'b' }), value: current, swapped: false },
        ],
        ['get', {}, { value: 'c' }],
      ].flatMap(([f, request, response], op) => [
        { proc: op % 2, op, type: 'invoke', [name]: f, ...(request as object) },
        { proc: op % 2, op, type: 'ok', [name]: f, ...(response as object) },
      ]),
    );

  test.each([
    [false, 'f'],
    [true, 'action'],
  ])('is checked (%#)', async (repeatsExpected, name) => {
    expect(await checkText(history('c', repeatsExpected, name))).toMatch(/^true/);
    const stale = history('a', repeatsExpected, name);
    expect(await checkText(stale)).toMatch(/^unknown\n.*invalid with --assume cas:failed=current/);
    expect(await checkText(stale, { assumptions: { 'cas:failed': 'current' } })).toMatch(/^false/);
  });
});
