/** Loads the default export of a user's file, which may be TypeScript, and checks its shape. */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { UserError } from '../user-error.ts';
import { importFile } from './import-file.ts';
import { isObject, listRequired, type Members, validateMembers } from './members.ts';
import { locateException } from './user-exception.ts';

export interface Loaded<T> {
  readonly value: T;
  /** The file that defines the value. It is undefined for a built-in. */
  readonly module: { readonly path: string; readonly sha256: string } | undefined;
  /** A sentence for each member that seems to be misspelled. */
  readonly warnings?: readonly string[];
}

/** Whether a flag's argument names a file rather than a built-in. */
export function isPath(name: string): boolean {
  return /\.[cm]?[jt]s$/.test(name);
}

/** The objects that a program gave in place of files, by the placeholders that stand for their paths. */
export type GivenObjects = ReadonlyMap<string, object>;

/** Loads a file's default export, or else the object that stands in for it, and validates its members. */
export async function loadFile<T>(
  path: string,
  kind: string,
  members: Members,
  objects?: GivenObjects,
): Promise<Loaded<T>> {
  if (objects?.has(path) === true)
    return {
      ...validateObject(objects.get(path), 'fuzz()', kind, members),
      module: { path, sha256: '' },
    };
  const absolute = resolve(path);
  const source = await readFile(absolute).catch((error: NodeJS.ErrnoException) => {
    throw new UserError(
      `the ${kind} ${path} cannot be read (${error.code}).`,
      `Give the path of a .ts or .js file whose default export is the ${kind}.`,
    );
  });
  const value = await importDefault(absolute, path, kind);
  const warnings = validateMembers(value, members, path, kind);
  // node:crypto is imported lazily because it is slow to load and most commands load no user file.
  const { createHash } = await import('node:crypto');
  return {
    value: value as T,
    module: { path: absolute, sha256: createHash('sha256').update(source).digest('hex') },
    warnings,
  };
}

/** Validates an object that a user supplied in place of a file. `source` says where it was supplied. */
export function validateObject<T>(
  value: unknown,
  source: string,
  kind: string,
  members: Members,
): Loaded<T> {
  if (!isObject(value))
    throw new UserError(
      `${source}: a ${kind} must be a name, a path or an object, but this is ${typeof value === 'function' ? 'a function' : JSON.stringify(value)}.`,
      `A ${kind} has at least: ${listRequired(members).join(', ')}.`,
    );
  const warnings = validateMembers(value, members, source, kind);
  return { value: value as T, module: undefined, warnings };
}

async function importDefault(absolute: string, path: string, kind: string): Promise<object> {
  let module: { default?: unknown };
  try {
    module = await importFile(absolute);
  } catch (error) {
    if (error instanceof UserError) throw error;
    throw new UserError(
      `${locateException(error) ?? path}: ${summarizeError(error)}`,
      'Fix the file and try again.',
    );
  }
  const { default: value } = module;
  if (typeof value === 'object' && value !== null) return value;
  throw new UserError(
    `${path} has no default export that is a ${kind}.`,
    `End the file with: export default { … } satisfies ${kind[0]?.toUpperCase()}${kind.slice(1)};`,
  );
}

/** Returns the first line of the message. For a syntax error, Node puts the line number first in the stack. */
function summarizeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const line = /^(?:file:\/\/)?\S+?:(\d+)\n/.exec(error.stack ?? '')?.[1];
  return `${line === undefined ? '' : `line ${line}: `}${error.message.split('\n')[0]}`;
}
