/**
 * Compiles decorators and assigned class fields with the project's own TypeScript. jiti knows only the experimental
 * decorators, and would pass other arguments to a standard one.
 */
import { createRequire } from 'node:module';
import { dirname } from 'node:path';

/** The part of TypeScript's API that is needed, which versions before 7 have. */
interface Compiler {
  readonly sys: { readonly fileExists: unknown };
  findConfigFile(directory: string, fileExists: unknown): string | undefined;
  getParsedCommandLineOfConfigFile(
    path: string,
    overrides: object,
    host: object,
  ): { options: object } | undefined;
  transpileModule(source: string, options: object): { outputText: string };
}

const DECORATOR = /(?:^|[\s({;])@[a-z_$][\w$.]*[\s(]|\baccessor\s+[#\w]/i;
/** An assigned field is initialized after the parameter properties, and calls a setter of its name. */
const DEPENDS_ON_ASSIGNMENT =
  /\bconstructor\s*\([^)]*\b(?:private|protected|public|readonly)\b|\bclass\b.*\bextends\b/;
const COMMENT = /\/\*[^]*?\*\/|^\s*\/\/.*/gm;
const OUTPUT = {
  target: 'es2022',
  module: 'preserve',
  sourceMap: false,
  verbatimModuleSyntax: false,
};

/** Returns the source unchanged if jiti can compile it alone, or if the project has no such compiler. */
export function lowerDecorators(source: string, fileName = '', assignsFields = false): string {
  const code = source.replaceAll(COMMENT, '');
  const needsCompiler = DECORATOR.test(code) || (assignsFields && DEPENDS_ON_ASSIGNMENT.test(code));
  if (!/\.[cm]?ts$/.test(fileName) || !needsCompiler) return source;
  const ts = findCompiler(fileName);
  if (ts === undefined) return source;
  const config = ts.findConfigFile(dirname(fileName), ts.sys.fileExists);
  const host = { ...ts.sys, onUnRecoverableConfigFileDiagnostic: (): void => {} };
  const project =
    config === undefined ? undefined : ts.getParsedCommandLineOfConfigFile(config, {}, host);
  return ts.transpileModule(source, {
    fileName,
    compilerOptions: { ...project?.options, ...OUTPUT, useDefineForClassFields: !assignsFields },
  }).outputText;
}

function findCompiler(fileName: string): Compiler | undefined {
  try {
    const compiler = createRequire(fileName)('typescript') as Partial<Compiler>;
    return compiler.transpileModule === undefined ? undefined : (compiler as Compiler);
  } catch {
    return undefined;
  }
}
