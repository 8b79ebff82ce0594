/**
 * Users' files of code, in JavaScript or TypeScript, as they stand and on every Node: where this Node takes
 * a file by itself it does, and jiti does the rest. That is TypeScript before Node 22.18, below
 * `node_modules`, with enums and imports without an ending, and in a project whose package.json says
 * "commonjs", as `npm init` writes it, or nothing.
 */
import { readFile } from 'node:fs/promises';
import { dirname, extname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { types } from 'node:util';

/** The exports of the file at this absolute path. Throws what the file throws, or a SyntaxError. */
export async function importFile(path: string): Promise<{ readonly default?: unknown }> {
  if (await isForNode(path)) {
    try {
      return (await import(pathToFileURL(path).href)) as { default?: unknown };
    } catch (error) {
      if (!NOT_BEGUN.has((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }
  const { createJiti } = await import('./jiti.ts');
  const jiti = createJiti(import.meta.url, { fsCache: false, interopDefault: false });
  const exports = await jiti.import<{ readonly __esModule?: true; readonly default?: unknown }>(
    path,
  );
  const isModule = exports.__esModule === true || types.isModuleNamespaceObject(exports);
  return isModule ? exports : { default: exports }; // as Node does with CommonJS
}

/** Node refused the file, or one that it imports, before a line of it had run. */
const NOT_BEGUN = new Set([
  'ERR_MODULE_NOT_FOUND',
  'ERR_UNKNOWN_FILE_EXTENSION',
  'ERR_UNSUPPORTED_DIR_IMPORT',
  'ERR_UNSUPPORTED_NODE_MODULES_TYPE_STRIPPING',
  'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX',
]);

/** Whether Node takes it for an ES module without a warning. */
async function isForNode(path: string): Promise<boolean> {
  const ending = extname(path);
  const typed = ending.endsWith('ts');
  if (typed && !process.features.typescript) return false;
  if (ending.startsWith('.c')) return !typed;
  return ending.startsWith('.m') || (await typeOfPackage(dirname(path))) === 'module';
}

/** "type" of the package.json that Node goes by: the nearest above. */
async function typeOfPackage(folder: string): Promise<unknown> {
  try {
    const text = await readFile(join(folder, 'package.json'), 'utf8');
    return (JSON.parse(text) as { type?: unknown }).type;
  } catch {
    const above = dirname(folder);
    return above === folder ? undefined : typeOfPackage(above);
  }
}
