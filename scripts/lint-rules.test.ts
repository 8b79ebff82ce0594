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

const filename = `${import.meta.dirname}/../src/runner/plan/new.ts`;
new RuleTester().run('no-directory-cycle', plugin.rules['no-directory-cycle'], {
  valid: [
    { filename, code: "import '../options/option.ts'; import './plan.ts'; import 'node:fs'" },
    { filename: filename.replace('.ts', '.test.ts'), code: "import '../run/runner.ts'" },
  ],
  invalid: [
    "import type { Runner } from '../run/runner.ts'",
    "export { TARGETS } from '../setup/user-modules.ts'",
    "await import('../../extensions/sql/sql-run.ts')",
  ].map((code) => ({ filename, code, errors: [{ message: /closes the cycle src\/runner/ }] })),
});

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
