/** The project's own lint rules. They reject cycles of directories, and constructs that save lines at the reader's expense. */
import { relative } from 'node:path';
import type { RuleTester } from 'oxlint/plugins-dev';
import { type DirectoryGraph, findCycle, readDirectoryGraph } from './directory-cycles.ts';

type Rule = Parameters<RuleTester['run']>[1];

function forbid(selector: string, message: string): Rule {
  return { create: (context) => ({ [selector]: (node) => context.report({ node, message }) }) };
}

const ROOT = `${import.meta.dirname}/..`;
let graph: DirectoryGraph | undefined;

const noDirectoryCycle: Rule = {
  create: (context) => ({
    ':matches(ImportDeclaration, ImportExpression, ExportNamedDeclaration, ExportAllDeclaration) > Literal.source'(
      node,
    ) {
      const { value } = node as { readonly value?: unknown };
      graph ??= readDirectoryGraph(ROOT);
      const cycle = findCycle(graph, relative(ROOT, context.filename), String(value));
      if (cycle !== undefined)
        context.report({ node, message: `This import closes the cycle ${cycle.join(' → ')}.` });
    },
  }),
};

const rules = {
  'no-directory-cycle': noDirectoryCycle,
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
