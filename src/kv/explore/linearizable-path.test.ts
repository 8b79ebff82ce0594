/** Tests the incremental linearizability check along a path. */
import { expect, test } from 'vitest';
import type { Command } from '../../base/operation.ts';
import type { Observation } from './observation.ts';
import { PATH_START, applyObservations } from './linearizable-path.ts';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

const REQUESTS = new Map<number, Command>([
  [1, { f: 'set', key: 'k', value: bytes('a') }],
  [2, { f: 'set', key: 'k', value: bytes('b') }],
  [3, { f: 'getset', key: 'k', value: bytes('c') }],
  [4, { f: 'get', key: 'k' }],
  [5, { f: 'get', key: 'k' }],
]);

/**
 * Parses a history: `1` invokes, `1.` completes, `3=a` returns a, `1!` fails, `1?` is indeterminate, `>a` reads a, and
 * `>` reads null.
 */
function history(text: string): readonly Observation[] {
  return text.split(' ').map((word): Observation => {
    const id = Number(word[0]);
    const rest = word.slice(1);
    if (word.startsWith('>'))
      return { what: 'read', key: 'k', value: rest === '' ? null : bytes(rest) };
    if (rest === '') return { what: 'invoked', id };
    if (rest === '.') return { what: 'told', id, result: { type: 'done' } };
    const code = rest === '!' ? 'ABORTED' : 'UNKNOWN';
    if (rest === '!' || rest === '?')
      return { what: 'told', id, result: { type: 'error', code, message: '' } };
    const value = rest === '=' ? null : bytes(rest.slice(1));
    return { what: 'told', id, result: { type: 'value', value } };
  });
}

test.each([
  '>',
  '1 1. >a',
  '1 > >a 1.',
  '1 2 >b >a 1. 2.',
  '1 2 1. >b 2.',
  '1 1? > >a',
  '3 3= >c',
  '1 3 3=a >c',
  '1 3 3= 1. >a',
  '1 1. 3 3! >a',
  '2 2? 1 1. >a >b',
  '4 1 1. 4=',
  '1 4 4=a 5 5=a 1.',
  '4 1 1. 4! >a',
])('%s is linearizable', (text) => {
  expect(applyObservations(PATH_START, history(text), REQUESTS)).toBeTypeOf('object');
});

test.each([
  '>a',
  '1 1. >',
  '1 >a >',
  '1 2 >a >b >a',
  '1 1. 2 2. >a',
  '1 3 3=b',
  '1 1. 3 3= >c',
  '1 >a 1!',
  '1 1! >a',
  '3 3! >c',
  '1 3 >c >a 3=a',
  '1 1. 4 4=',
  '1 4 4=a 5 5= 1.',
  '4 1 2 2. 4=c',
])('%s is not linearizable', (text) => {
  expect(applyObservations(PATH_START, history(text), REQUESTS)).toBeTypeOf('string');
});
