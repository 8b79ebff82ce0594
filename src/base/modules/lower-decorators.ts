/**
 * Compiles decorators with the project's own TypeScript. jiti knows only the experimental ones, and would pass other
 * arguments to a standard decorator.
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
const COMMENT = /\/\*[^]*?\*\/|^\s*\/\/.*/gm;
const OUTPUT = {
  target: 'es2022',
  module: 'preserve',
  sourceMap: false,
  verbatimModuleSyntax: false,
};

/** Returns the source unchanged if it has no decorators, or if the project has no such compiler. */
export function lowerDecorators(source: string, fileName = ''): string {
  if (!/\.[cm]?ts$/.test(fileName) || !DECORATOR.test(source.replaceAll(COMMENT, '')))
    return source;
  const ts = findCompiler(fileName);
  if (ts === undefined) return source;
  const config = ts.findConfigFile(dirname(fileName), ts.sys.fileExists);
  const host = { ...ts.sys, onUnRecoverableConfigFileDiagnostic: (): void => {} };
  const project =
    config === undefined ? undefined : ts.getParsedCommandLineOfConfigFile(config, {}, host);
  return ts.transpileModule(source, {
    fileName,
    compilerOptions: { ...project?.options, ...OUTPUT },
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
