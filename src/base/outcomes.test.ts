import { expect, test } from 'vitest';
import { outcomeOfError, outcomeOfNoResponse } from './outcomes.ts';

const write = { f: 'write', key: 1, value: 2 } as const;
const read = { f: 'read', key: 1, value: null } as const;

test('treats a listed error prefix as a definite failure and any other as indeterminate', () => {
  for (const code of [
    'ERR',
    'WRONGTYPE',
    'NOAUTH',
    'NOTSERVING',
    'NOTMEMBER',
    'OVERLOAD',
    'ABORTED',
    'LOST',
    'EXPIRED',
  ])
    expect(outcomeOfError(write, code, 'why')).toEqual({ type: 'fail', error: `${code} why` });
  for (const code of ['UNKNOWN', 'TRYAGAIN', ''])
    expect(outcomeOfError(write, code, 'why').type).toBe('info');
});

test('fails a read in cases where a write would be indeterminate', () => {
  expect(outcomeOfError(read, 'UNKNOWN', '')).toEqual({ type: 'fail', error: 'UNKNOWN' });
  expect(outcomeOfNoResponse(read, 'timeout').type).toBe('fail');
  expect(outcomeOfNoResponse(write, 'connection lost')).toEqual({
    type: 'info',
    error: 'connection lost',
  });
});
