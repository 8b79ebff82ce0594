import { describe, expect, test } from 'vitest';
import { shapeNames } from './kinds.ts';
import { formatNemesis, parseNemesis } from './nemesis.ts';

const text = (...words: string[]): string => formatNemesis(parseNemesis(words)).join();

describe('the grammar of --nemesis', () => {
  test('parses kinds, shapes and brackets in any order', () => {
    expect(text('partition:[one-way,bridge],messages:lose,pause')).toBe(
      'partition:[bridge,one-way],pause,messages:lose',
    );
    expect(text('pause , messages:lose, partition:[ bridge , one-way ]')).toBe(
      text('partition:[one-way,bridge],messages:lose,pause'),
    );
    expect(text('partition:halves', 'partition:one')).toBe('partition:[halves,one]');
    expect(text('partition:halves', 'partition')).toBe('partition');
  });

  test('expands a kind without a shape to all of its shapes', () => {
    expect(parseNemesis(['messages'])).toEqual([
      { kind: 'messages', shapes: shapeNames('messages'), shapesNamed: false, asked: true },
    ]);
  });

  test("accepts none, all and Jepsen's name packet", () => {
    expect(parseNemesis(['none'])).toEqual([]);
    expect(parseNemesis(['all']).every((choice) => !choice.asked)).toBe(true);
    for (const word of ['all', 'swarm']) expect(text(word)).not.toMatch('throttle');
    expect(text('throttle')).toBe('throttle');
    const mixed = parseNemesis(['all,partition:one']);
    expect(mixed.filter((choice) => choice.asked)).toMatchObject([
      { kind: 'partition', shapes: ['one'] },
    ]);
    expect(mixed.length).toBe(parseNemesis(['all']).length);
    expect(text('packet')).toBe('loss');
    expect(text('clock')).toBe('clock');
  });

  test.each([
    ['partitions', /Unknown fault "partitions".*/],
    ['partition:moon', /no shape "moon"/],
    ['partition:[one,', /bracket/],
    ['none,pause', /cannot be combined/],
    ['partition:halves:one', /Unknown fault/],
  ])('rejects %s', (words, message) => {
    expect(() => parseNemesis([words])).toThrow(message);
  });
});
