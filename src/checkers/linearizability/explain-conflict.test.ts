/** Tests the explanation of each kind of conflict, starting from a history that contains it. */
import { describe, expect, test } from 'vitest';
import { checkHistory } from '../check.ts';
import { parseTestHistory } from '../history.case.ts';
import {
  describeOperation,
  formatValue,
  describeCall,
  describeOutcome,
} from './explain-conflict.ts';
import { findCulprit, conflictRows } from './conflict.ts';

/** Returns the conflict kind and the explanation of the first anomaly. */
function reason(text: string, initial: number | null = null): [unknown, string] {
  const verdict = checkHistory(parseTestHistory(text, { initial }), { verify: true });
  if (verdict.valid !== false) throw new Error(String(verdict.valid));
  const [anomaly] = verdict.anomalies;
  expect(anomaly?.detail?.['confirmed']).toBe(true);
  return [anomaly?.detail?.['conflict'], anomaly?.why ?? ''];
}

describe('registers', () => {
  test('explains a value that was never written', () => {
    expect(reason('0 invoke read\n0 ok read 7')).toEqual([
      'phantom',
      'read by process 0 returned 7, but that value was never written to this key.',
    ]);
    expect(reason('1 invoke cas [3,4]\n1 ok cas [3,4]')).toEqual([
      'phantom',
      'cas 3 → 4 by process 1 replaced the value 3, but that value was never written to this key.',
    ]);
  });

  test('explains a value whose write failed', () => {
    const text =
      '1 invoke cas [1,7]\n1 fail cas [1,7]\n0 invoke cas [2,3]\n0 fail cas [2,3] observed=7';
    expect(reason(text)).toEqual([
      'phantom',
      'cas 2 → 3 by process 0 found 7 instead, but cas 1 → 7 by process 1 failed, so it must not have taken effect.',
    ]);
    expect(reason('1 invoke write 7\n1 fail write 7\n0 invoke read\n0 ok read 7')[1]).toMatch(
      /but write 7 by process 1 failed/,
    );
  });

  test('explains a lost update', () => {
    const text = `
      0 invoke cas [null,1]
      1 invoke getset 2
      0 ok cas [null,1]
      1 ok getset 2 result=null`;
    expect(reason(text)).toEqual([
      'consumed-twice',
      'cas nil → 1 by process 0 and getset 2 by process 1 both replaced the value nil, which the key held only once: one of the two updates was lost.',
    ]);
  });

  test('explains a cycle of replacements', () => {
    const text = '0 invoke cas [2,1]\n1 invoke cas [1,2]\n0 ok cas [2,1]\n1 ok cas [1,2]';
    expect(reason(text)).toEqual([
      'cycle',
      'cas 1 → 2 by process 1 and cas 2 → 1 by process 0 form a cycle: each replaced the value written by the previous one, so none of them can be first.',
    ]);
  });

  test('explains a value read before it was written', () => {
    const text = '0 invoke read\n0 ok read 1\n1 invoke write 1\n1 ok write 1';
    expect(reason(text)).toEqual([
      'inverted',
      'read by process 0 returned 1. However, write 1 by process 1, the only operation that produces that value, did not begin until 0.002 ms, after the read had completed at 0.001 ms.',
    ]);
  });

  test('explains a value observed before its predecessor was written', () => {
    const text = `
      0 invoke cas [1,2]
      1 invoke read
      1 ok read 2
      2 invoke write 1
      2 ok write 1
      0 ok cas [1,2]`;
    expect(reason(text)).toEqual([
      'inverted',
      'read by process 1 returned 2. The values imply that write 1 by process 2 (via cas 1 → 2) came first, but that operation did not begin until 0.003 ms, after the read had completed at 0.002 ms.',
    ]);
    expect(
      reason('0 invoke cas [null,1]\n0 ok cas [null,1]\n1 invoke read\n1 ok read null')[1],
    ).toBe(
      'read by process 1 returned nil. However, cas nil → 1 by process 0, which replaced that value, completed 0.001 ms before it began.',
    );
  });

  test('explains an older value read after a newer one', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      1 invoke write 2
      2 invoke read
      2 ok read 2
      3 invoke read
      3 ok read 1
      1 ok write 2`;
    expect(reason(text)).toEqual([
      'interleaved',
      'read by process 3 returned 1. However, read by process 2, which returned 2, completed 0.001 ms before it began, and write 1 by process 0 completed before that read began, so the older value should no longer have been visible.',
    ]);
  });

  test('names the updates that link an overwritten value to a later observation', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      0 invoke cas [1,2]
      1 invoke write 7
      0 ok cas [1,2]
      1 ok write 7
      2 invoke cas [2,3]
      2 ok cas [2,3]`;
    expect(reason(text)[1]).toBe(
      'write 7 by process 1 cannot be ordered relative to cas 1 → 2 by process 0, which changed the value from 1 to 2. If it came first, the key no longer held 1, because write 1 by process 0 completed before it began. If it came last, the key no longer held 2, but cas 2 → 3 by process 2 found that value, and began 0.001 ms after it had completed.',
    );
  });

  test('names the updates that make a value newer than the one that was read', () => {
    const text = `
      0 invoke write 7
      0 ok write 7
      0 invoke cas [7,1]
      1 invoke cas [1,2]
      1 ok cas [1,2]
      2 invoke read
      2 ok read 7`;
    expect(reason(text)[1]).toContain(
      'cas 1 → 2 by process 1, which found the newer value 1 (via cas 7 → 1 by process 0), completed',
    );
  });

  test('explains two values that must each precede the other', () => {
    const text = `
      0 invoke write 1
      1 invoke write 2
      2 invoke read
      2 ok read 1
      3 invoke read
      3 ok read 2
      2 invoke read
      2 ok read 1
      3 invoke read
      3 ok read 2
      0 ok write 1
      1 ok write 2`;
    const [kind, why] = reason(text);
    expect(kind).toBe('interleaved');
    expect(why).toMatch(/the older value should no longer|each of the two values/);
  });

  test('explains an exhausted search', () => {
    const text = `
      0 invoke write 1
      0 ok write 1
      0 invoke write 1
      0 ok write 1
      1 invoke read
      1 ok read 2`;
    expect(reason(text)).toEqual([
      'exhausted',
      'read by process 1 returned 2, but there is no order in which this and all other responses are correct.',
    ]);
  });
});

describe('counters', () => {
  test('explains a value that no number of adds produces', () => {
    const text = '0 invoke add 5\n0 ok add 5 result=5\n1 invoke read\n1 ok read 7';
    expect(reason(text)).toEqual([
      'no-place',
      'read by process 1 returned 7, which no combination of the operations on this key can produce.',
    ]);
  });

  test('explains a read of more adds than were invoked', () => {
    const text = '0 invoke add 1\n1 invoke read\n1 ok read 1\n1 invoke read\n1 ok read 2';
    expect(reason(text)).toEqual([
      'too-few',
      'read by process 1 returned 2. That result requires 2 earlier updates, but only 1 had been invoked early enough to precede the operation.',
    ]);
  });

  test('explains a sum that decreases', () => {
    const text = `
      0 invoke add 1
      0 ok add 1 result=1
      1 invoke read
      1 ok read null`;
    expect(reason(text)).toEqual([
      'inverted',
      'read by process 1 returned nil. However, add 1 by process 0, which returned 1 and must therefore come later, completed 0.001 ms before it began.',
    ]);
  });
});

describe('lists', () => {
  test('explains two reads that contradict each other', () => {
    const text = `
      0 invoke append "a"
      1 invoke append "b"
      2 invoke read
      2 ok read ["a"]
      3 invoke read
      3 ok read ["b","a"]`;
    expect(reason(text)).toEqual([
      'forked',
      'read by process 3 returned ["b" "a"], and read by process 2 returned ["a"]: at position 1 the first has "b" and the second has "a". The list is append-only, so one read must be a prefix of the other.',
    ]);
  });

  test('explains an append result that a read contradicts', () => {
    const text = `
      0 invoke append "a"
      0 ok append "a" result=2
      1 invoke append "b"
      1 ok append "b" result=1
      2 invoke read
      2 ok read ["a","b"]`;
    expect(reason(text)).toEqual([
      'wrong-answer',
      'append "a" by process 0 returned position 2 for its element, but read by process 2 observed "b" at that position.',
    ]);
    const beyond = '0 invoke append "a"\n0 ok append "a" result=2\n2 invoke read\n2 ok read ["a"]';
    expect(reason(beyond)[1]).toMatch(/observed a list of length 1/);
  });

  test('explains an element that was never appended and a result that is not a list', () => {
    expect(reason('0 invoke append "a"\n0 ok append "a"\n1 invoke read\n1 ok read ["x"]')[0]).toBe(
      'phantom',
    );
    expect(reason('0 invoke append "a"\n0 ok append "a"\n1 invoke read\n1 ok read "x"')[0]).toBe(
      'no-place',
    );
    expect(reason('0 invoke append "a"\n0 ok append "a" result=0')[0]).toBe('no-place');
    expect(
      reason('0 invoke append "a"\n0 ok append "a"\n1 invoke read\n1 ok read ["a","a"]')[0],
    ).toBe('phantom');
    const short =
      '0 invoke append "a"\n1 invoke read\n1 ok read ["x"]\n2 invoke read\n2 ok read ["a","b"]';
    expect(reason(`3 invoke append "b"\n${short}`)[0]).toBe('phantom');
  });

  test('explains a completed append that a later read misses, and a duplicate position', () => {
    const unseen = `
      0 invoke append "a"
      0 ok append "a"
      1 invoke read
      1 ok read []`;
    expect(reason(unseen)).toEqual([
      'inverted',
      'read by process 1 returned []. However, append "a" by process 0, which inserted the missing element "a", completed 0.001 ms before it began.',
    ]);
    const seenBefore =
      '0 invoke append "a"\n1 invoke read\n1 ok read ["a"]\n1 invoke read\n1 ok read []';
    expect(reason(seenBefore)[1]).toContain('which observed the missing element "a", completed');
    const twice = `
      0 invoke append "a"
      0 ok append "a" result=1
      1 invoke append "b"
      1 ok append "b" result=1`;
    expect(reason(twice)[0]).toBe('same-answer');
  });
});

test('formats operations and values concisely', () => {
  const base = { index: 0, process: 1, type: 'invoke' as const, key: 1, time: 0 };
  const call = (f: string, value: number | readonly number[] | null, node?: string) => ({
    invoke: { ...base, f, value, ...(node !== undefined && { node }) },
    end: undefined,
    call: 0,
    ret: 0,
  });
  expect(describeOperation(call('delete', null))).toBe('delete');
  expect(describeOperation(call('cas', 3))).toBe('cas 3');
  expect(describeCall(call('write', 1, 'n2'))).toBe('write 1 by process 1 on n2');
  expect(describeOutcome(call('write', 1))).toBe('took effect');
  expect(formatValue('x'.repeat(40))).toBe(`"${'x'.repeat(19)}…"`);
  expect(formatValue({ b64: 'AA==' })).toBe('{"b64":"AA=="}');
  expect(formatValue(Array.from({ length: 20 }, (_, i) => i))).toBe(
    '[… 9 10 11 12 13 14 15 16 17 18 19] (20 elements)',
  );
});

test('lists the rows of a conflict and identifies the culprit', () => {
  const ends = { early: 1, late: 2 };
  const conflict = {
    kind: 'interleaved',
    first: ends,
    second: { early: undefined, late: 3 },
    links: [4],
  } as const;
  expect(conflictRows(conflict)).toEqual([4, 1, 2, 3]);
  expect(findCulprit([], conflict)).toBe(3);
  expect(findCulprit([], { ...conflict, second: { early: 3, late: 3 } })).toBe(2);
  expect(conflictRows({ kind: 'cycle', ops: [5, 6] })).toEqual([5, 6]);
  expect(conflictRows({ kind: 'wrong-answer', op: 1, read: 2 })).toEqual([2, 1]);
});
