/**
 * Imports a user's JavaScript or TypeScript file, natively if possible and through jiti otherwise.
 * jiti is needed for TypeScript under `node_modules`, with enums, decorators, `paths` or looser imports, and in
 * projects whose package.json has no type or the "commonjs" type that `npm init` writes. It also supplies
 * the package `hermes` to a file outside any project that has installed it.
 */
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, extname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { types } from 'node:util';
import { lowerDecorators } from './lower-decorators.ts';

/** Returns the exports of the file at an absolute path. Throws any error that the file throws, or a SyntaxError. */
export async function importFile(path: string): Promise<{ readonly default?: unknown }> {
  const { assignsFields, REMOVE_DECLARED_FIELDS } = await import('./class-fields.ts');
  if (!assignsFields(path) && (await isNativelyImportable(path))) {
    try {
      return (await import(pathToFileURL(path).href)) as { default?: unknown };
    } catch (error) {
      if (!isLoadError(error)) throw error;
    }
  }
  const { createJiti } = await import('./jiti.ts');
  const virtualModules = await importOwnPackage(path);
  const options = {
    fsCache: false,
    interopDefault: false,
    virtualModules,
    tsconfigPaths: dirname(path),
  };
  const compiler = createJiti(import.meta.url, options);
  const jiti = createJiti(import.meta.url, {
    ...options,
    transform: (file) => {
      const isAssigning = assignsFields(file.filename ?? '');
      return compiler.options.transform!({
        ...file,
        source: lowerDecorators(file.source, file.filename, isAssigning),
        ...(isAssigning && { babel: { plugins: [REMOVE_DECLARED_FIELDS] } }),
      });
    },
  });
  const exports = await jiti.import<{ readonly __esModule?: true; readonly default?: unknown }>(
    path,
  );
  const isModule = exports.__esModule === true || types.isModuleNamespaceObject(exports);
  return isModule ? exports : { default: exports }; // Node wraps CommonJS exports in the same way.
}

/**
 * Returns the entry points of the running copy of hermes, unless the file can import another copy. They take precedence
 * over `paths`, which in a clone would make jiti compile all of the sources.
 */
async function importOwnPackage(path: string): Promise<Record<string, unknown>> {
  const own = createRequire(import.meta.url).resolve('hermes/package.json');
  try {
    if (createRequire(path).resolve('hermes/package.json') !== own) return {};
  } catch {
    // The file's project has not installed hermes.
  }
  const extension = extname(import.meta.url);
  const sources = join(dirname(own), extension === '.ts' ? 'src' : 'dist/src');
  const load = (name: string): Promise<unknown> =>
    import(pathToFileURL(join(sources, name + extension)).href);
  return { hermes: await load('api'), 'hermes/check': await load('api-check') };
}

/** The error codes with which Node rejects a file or one of its imports before running any of it. */
const LOAD_ERROR_CODES = new Set([
  'ERR_IMPORT_ATTRIBUTE_MISSING',
  'ERR_INVALID_MODULE_SPECIFIER',
  'ERR_MODULE_NOT_FOUND',
  'ERR_PACKAGE_IMPORT_NOT_DEFINED',
  'ERR_UNKNOWN_FILE_EXTENSION',
  'ERR_UNSUPPORTED_DIR_IMPORT',
  'ERR_UNSUPPORTED_NODE_MODULES_TYPE_STRIPPING',
  'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX',
]);

/** A `SyntaxError` that the file's own code throws, as `JSON.parse` does, originates outside of Node's modules. */
function isLoadError(error: unknown): boolean {
  if (LOAD_ERROR_CODES.has((error as NodeJS.ErrnoException | null)?.code ?? '')) return true;
  if (!(error instanceof SyntaxError)) return false;
  const [frame = 'node:'] = /^ +at .*/m.exec(error.stack ?? '') ?? [];
  return frame.includes('node:');
}

/** Returns whether Node can import the file natively without a warning. */
async function isNativelyImportable(path: string): Promise<boolean> {
  const extension = extname(path);
  const isTypeScript = extension.endsWith('ts');
  if (isTypeScript && !process.features.typescript) return false;
  if (extension.startsWith('.c')) return !isTypeScript;
  return extension.startsWith('.m') || (await readPackageType(dirname(path))) === 'module';
}

/** Returns the "type" field of the nearest enclosing package.json. */
async function readPackageType(directory: string): Promise<unknown> {
  try {
    const text = await readFile(join(directory, 'package.json'), 'utf8');
    return (JSON.parse(text) as { type?: unknown }).type;
  } catch {
    const parent = dirname(directory);
    return parent === directory ? undefined : readPackageType(parent);
  }
}
