import { expect, test } from 'vitest';
import { callsByKey } from './pair-calls.ts';
import { CAS, READ, WRITE, isInapplicable, registerColumns } from './columns.ts';
import { parseEvents } from './history.case.ts';

/** Formats the columns of one key as strings. */
function formatColumns(text: string, initial: number | null = null): string[] | string {
  const columns = registerColumns(callsByKey(parseEvents(text))[0]?.calls ?? [], initial);
  if (isInapplicable(columns)) return columns.unsupported;
  const value = (id: number | undefined) => JSON.stringify(columns.values[id as number]);
  return Array.from({ length: columns.n }, (_, i) => {
    const lost = columns.ret[i] === 0x7fff_ffff ? '?' : '';
    const a = value(columns.operand[i]);
    const b = value(columns.newValue[i]);
    switch (columns.f[i]) {
      case READ:
        return `read ${a}${lost}`;
      case WRITE:
        return `write ${a}${lost}`;
      case CAS:
        return `${a}→${b}${lost}`;
      default:
        return 'odd';
    }
  });
}

test.each([
  ['0 invoke read\n0 ok read 3', ['read 3']],
  ['0 invoke read\n0 ok read null', ['read null']],
  ['0 invoke read\n0 fail read', []],
  ['0 invoke read\n0 info read', []],
  ['0 invoke read', []],
  ['0 invoke write 3\n0 ok write 3', ['write 3']],
  ['0 invoke write 3\n0 info write 3', ['write 3?']],
  ['0 invoke write 3', ['write 3?']],
  ['0 invoke write 3\n0 fail write 3', []],
  ['0 invoke cas [1,2]\n0 ok cas [1,2]', ['1→2']],
  ['0 invoke cas [1,2]\n0 info cas [1,2]', ['1→2?']],
  ['0 invoke cas [1,2]\n0 fail cas [1,2] observed=7', ['read 7']],
  ['0 invoke cas [1,2]\n0 fail cas [1,2] observed=null', ['read null']],
  ['0 invoke cas [1,2]\n0 fail cas [1,2]', []],
  ['0 invoke cas [1,1]\n0 ok cas [1,1]', ['read 1']],
  ['0 invoke cas [1,1]\n0 info cas [1,1]', []],
  ['0 invoke cas 1\n0 ok cas 1', 'a cas without [old, new]'],
  ['0 invoke getset 4\n0 ok getset 4 result=3', ['3→4']],
  ['0 invoke getset 4\n0 ok getset 4 result=4', ['read 4']],
  ['0 invoke getset 4\n0 ok getset 4', ['write 4']],
  ['0 invoke getset 4\n0 info getset 4', ['write 4?']],
  ['0 invoke add 2\n0 ok add 2 result=5', ['3→5']],
  ['0 invoke add 0\n0 ok add 0 result=5', ['read 5']],
  ['0 invoke add 2\n0 fail add 2', []],
  ['0 invoke add 2\n0 info add 2', 'an indeterminate add mixed with other writes'],
  ['0 invoke add 2\n0 ok add 2', 'an add with a non-numeric result'],
  ['0 invoke add "x"\n0 ok add "x" result=1', 'an add with a non-numeric argument'],
  ['0 invoke delete\n0 ok delete result=0', ['read null']],
  ['0 invoke delete\n0 info delete', ['write null?']],
  ['0 invoke delete\n0 ok delete', ['write null']],
  ['0 invoke delete\n0 ok delete result=1', 'a delete that removed an unknown value'],
  ['0 invoke append "a"\n0 ok append "a"', 'an operation "append"'],
])('%j', (text, expected) => {
  expect(formatColumns(text)).toEqual(expected);
});

test('treats absent and 0 as equal on a key with adds', () => {
  expect(
    formatColumns('0 invoke add 1\n0 ok add 1 result=1\n0 invoke read\n0 ok read null'),
  ).toEqual(['0→1', 'read 0']);
});

test('assigns equal values the same ID, and the initial value ID 0', () => {
  const text =
    '0 invoke write [1,{"b64":"/w=="}]\n0 ok write\n0 invoke read\n0 ok read [1,{"b64":"/w=="}]';
  const columns = registerColumns(callsByKey(parseEvents(text))[0]?.calls ?? [], 7);
  expect(columns).toMatchObject({ values: [7, [1, { b64: '/w==' }]] });
  expect(!isInapplicable(columns) && [...columns.operand]).toEqual([1, 1]);
});
