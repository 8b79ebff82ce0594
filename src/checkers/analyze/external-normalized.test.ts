/** The checker and the readings are chosen after the names and the values of a history have been normalized. */
import { describe, expect, test } from 'vitest';
import { checkText, csv, edn } from './external.case.ts';

const markFinal = (text: string): string => text.replaceAll('}\n', ' :final? true}\n');

describe('a counter with final reads only has to converge', () => {
  test.each([
    [45, 'true'],
    [44, 'false'],
  ])('with synonyms and a final read of %i', async (sum, verdict) => {
    const updates = edn('0 increment 70', '1 read nil -> 0', '1 decrement 25');
    const output = await checkText(updates + markFinal(edn(`0 read nil -> ${sum}`)));
    expect(output).toMatch(new RegExp(`^${verdict}[^]*checked with pn-counter`));
  });

  test.each([
    [3, 'true'],
    [5, 'false'],
  ])('with tuples and a final read of %i', async (sum, verdict) => {
    const updates = edn('0 add [:a 5]', '1 add [:a -2]');
    const output = await checkText(updates + markFinal(edn(`0 read [:a nil] -> [:a ${sum}]`)));
    expect(output).toMatch(new RegExp(`^${verdict}[^]*checked with pn-counter`));
  });
});

describe('dequeues that return lists', () => {
  const queue = (...results: string[]): string =>
    edn(
      '0 enqueue 1',
      '0 enqueue 2',
      '0 enqueue 3',
      ...results.map((x) => `1 dequeue nil -> ${x}`),
    );

  test.each<[string[], RegExp]>([
    [['[1 2]', '[3]', '[]'], /^true/],
    [['[1 2]', '[2 3]'], /^false/],
    [['[1 2]', '[]'], /^false/],
    [['[1 3]', '[2]'], /^unknown\n.*valid with --model unordered-queue/],
    [['[2 1]', '[3]'], /^unknown\n.*not in the order of their enqueues/],
    [['[1 2]', '3'], /^unknown\n.*valid with --assume dequeue:result=batch/],
  ])('%j', async (results, expected) => {
    expect(await checkText(queue(...results))).toMatch(expected);
  });

  test('are batches for total-queue too', async () => {
    const request = { checkers: ['total-queue'] };
    expect(await checkText(queue('[2 1]', '[3]', '[]'), { request })).toMatch(/^true/);
  });

  test('are elements if those lists were enqueued', async () => {
    expect(
      await checkText(
        edn('0 enqueue 1', '0 enqueue [1]', '1 dequeue nil -> 1', '1 dequeue nil -> [1]'),
      ),
    ).toMatch(/^true/);
  });

  test('may have removed several elements if they are indeterminate', async () => {
    const lost = '{:process 2 :type :invoke :f :dequeue}\n{:process 2 :type :info :f :dequeue}\n';
    const output = await checkText(
      queue() + lost + edn('1 dequeue nil -> [3]', '1 dequeue nil -> []'),
    );
    expect(output).toMatch(/^unknown\n.*any number of elements/);
  });
});

describe('--map translates values', () => {
  const table = (call: string, reply: string, read: string): string =>
    [
      'client,op,time,type,value',
      `0,get,1,${call},`,
      `0,get,2,${reply},-`,
      `0,put,3,${call},1`,
      `0,put,4,ack,1`,
      `1,get,5,${call},`,
      `1,get,6,${reply},${read}`,
    ].join('\n');
  const map = 'invoke=out,ok=in,ok=ack,value:nil=-';

  test('of the type and of the value', async () => {
    expect(await checkText(table('out', 'in', '1'), { map })).toMatch(/^true/);
    expect(await checkText(table('out', 'in', '2'), { map })).toMatch(/^false\n.*returned 2/);
  });

  test('and is suggested for an unknown type, which resp is not', async () => {
    expect(await checkText(table('req', 'resp', '1'))).toMatch(/line 5: .*--map ok=ack/);
  });

  test('in objects', async () => {
    const text = edn('0 store 1', '1 see nil -> 2').replaceAll(':ok', ':back');
    expect(await checkText(text, { map: 'type:ok=back,f:read=see' })).toMatch(/^false/);
    expect(await checkText(text, { map: 'ok=back,read=see,value:1=2' })).toMatch(/^true/);
  });

  test('only of known fields', async () => {
    await expect(checkText('', { map: 'colour:1=red' })).rejects.toThrow('unknown field "colour"');
  });
});

describe("a read of nil from a register in Jepsen's format", () => {
  const written = ['1 read nil -> nil', '0 write 1', '1 read nil -> 1'];

  test.each<[string, string[], RegExp]>([
    ['passes before the first write', [], /^true/],
    [
      'is ambiguous after a write',
      ['1 read nil -> nil'],
      /^unknown\n.*invalid with --nil-read unset; valid with --nil-read any/,
    ],
    ['hides no other anomaly', ['1 read nil -> nil', '1 read nil -> 2'], /^false\n.*returned 2/],
  ])('%s', async (_, reads, expected) => {
    expect(await checkText(edn(...written, ...reads))).toMatch(expected);
  });

  test.each([
    ['any', /^true/],
    ['unset', /^false/],
  ] as const)('is decided by --nil-read %s', async (nilRead, expected) => {
    const text = edn(...written, '1 read nil -> nil');
    expect(await checkText(text, { request: { nilRead } })).toMatch(expected);
  });
});

describe('a set whose last reads lack an element', () => {
  const lagging = edn('0 add 1', '1 read nil -> #{1}', '0 add 2', '1 read nil -> #{1}');
  const lastRead = edn('1 read nil -> #{1}');

  test('may only lag', async () => {
    expect(await checkText(lagging + lastRead)).toMatch(/^unknown\n.*--assume final-reads=yes/);
  });

  test('has lost it if a read is final', async () => {
    expect(await checkText(csv('op,value,final', 'add,1,false', 'read,[],true'))).toMatch(
      /^false\nlost/,
    );
    const assumptions = { 'final-reads': 'yes' };
    expect(await checkText(lagging + lastRead, { assumptions })).toMatch(/^false\nlost/);
    expect(await checkText(lagging + markFinal(lastRead))).toMatch(/^false\nlost/);
    expect(await checkText(lagging + edn('1 final-read nil -> #{1}'))).toMatch(/^false\nlost/);
  });
});
