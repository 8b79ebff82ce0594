import { expect, test } from 'vitest';
import { cases } from '../base/cases.case.ts';
import type { Value } from '../base/operation.ts';
import { random } from '../base/random.ts';
import { NONE } from './value-index.ts';
import { ValueTrie } from './value-trie.ts';

const VALUES: readonly Value[] = [0, 1, 2, '1', null, [1]];

test('gives two lists the same ID if and only if they are equal', () => {
  for (let i = 0; i < cases(100); i++) {
    const r = random(`value-trie/${i}`);
    const trie = new ValueTrie(r.below(8));
    const lists = Array.from({ length: 100 }, () =>
      Array.from({ length: r.below(5) }, () => r.pick(VALUES)),
    );
    const ids = lists.map((list) =>
      list.reduce<number>((node, value, length) => trie.extend(node, length, value), NONE),
    );
    const texts = lists.map((list) => JSON.stringify(list));
    expect(ids.map((id) => ids.indexOf(id))).toEqual(texts.map((text) => texts.indexOf(text)));
  }
});
