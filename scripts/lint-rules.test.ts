import { RuleTester } from 'oxlint/plugins-dev';
import { describe, it } from 'vitest';
import plugin from './lint-rules.ts';

RuleTester.describe = describe;
RuleTester.it = it;

function testRule(name: keyof typeof plugin.rules, valid: string[], invalid: string[]): void {
  new RuleTester().run(name, plugin.rules[name], {
    valid,
    invalid: invalid.map((code) => ({ code, errors: 1 })),
  });
}

testRule(
  'no-literal-spread',
  ['x = { ...(a && { b }) }', 'x = [...(a ? [b] : [])]', 'x = [...[a, b].map(f)]'],
  ['x = { ...{ a, b } }', 'x = [...[a, b]]', 'f(...[a, b])'],
);

testRule(
  'no-tuple-declaration',
  [
    '[a, b] = [b, a]',
    'const [a, b] = pair',
    'const [a, b] = c ? [x, y] : [y, x]',
    'const [a] = [...set]',
  ],
  ['let [a, b] = ["", 0]', 'for (let [i, j] = [0, 1]; ; );', 'const [a, b] = [f(...x), [...y]]'],
);

testRule(
  'no-nullish-or',
  ['(a ?? 0) === 0', 'a === undefined && b === undefined'],
  ['(a ?? b) === undefined', '(a ?? b ?? c) !== undefined'],
);
