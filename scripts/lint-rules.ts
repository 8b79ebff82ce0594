/** The project's own lint rules. They reject constructs that save lines at the expense of the reader. */
import type { RuleTester } from 'oxlint/plugins-dev';

type Rule = Parameters<RuleTester['run']>[1];

function forbid(selector: string, message: string): Rule {
  return { create: (context) => ({ [selector]: (node) => context.report({ node, message }) }) };
}

const rules = {
  'no-literal-spread': forbid(
    'SpreadElement > :matches(ObjectExpression, ArrayExpression)',
    'Write the members in place instead of spreading a literal.',
  ),
  'no-tuple-declaration': forbid(
    'VariableDeclarator[id.type="ArrayPattern"] > ArrayExpression.init:not(:has(> SpreadElement))',
    'Declare each variable in a statement of its own.',
  ),
  'no-nullish-or': forbid(
    'BinaryExpression[operator=/^[!=]==$/][left.operator="??"][right.type="Identifier"][right.name="undefined"]',
    'Compare each operand with undefined instead of joining them with ??.',
  ),
};

export default { meta: { name: 'hermes' }, rules };
