/** Compiles class fields as TypeScript does without `useDefineForClassFields`, a setting that Node and jiti ignore. */
import { dirname } from 'node:path';
import { getTsconfig } from 'get-tsconfig';

/** The part of Babel's syntax tree that is needed. */
interface Member {
  readonly type: string;
  readonly value?: object | null;
  readonly decorators?: readonly object[] | null;
}

const configCache = new Map<string, unknown>();

/** Returns whether the project of a TypeScript file has the setting off, which is the default for targets before ES2022. */
export function assignsFields(path: string): boolean {
  if (!/\.[cm]?tsx?$/.test(path)) return false;
  try {
    const { target = '', useDefineForClassFields = !/^es(?:\d|201\d|202[01])$/i.test(target) } =
      getTsconfig(dirname(path), undefined, configCache)?.config.compilerOptions ?? {};
    return !useDefineForClassFields;
  } catch {
    // Node can import the file even if the configuration extends a package that is not installed.
    return false;
  }
}

/** A Babel plugin that removes the fields without an initializer, which would erase what a base constructor has assigned. */
export const REMOVE_DECLARED_FIELDS = {
  visitor: {
    ClassBody({ node }: { readonly node: { body: Member[] } }): void {
      node.body = node.body.filter(
        ({ type, value, decorators }) => type !== 'ClassProperty' || value || decorators?.length,
      );
    },
  },
};
