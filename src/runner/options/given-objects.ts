/**
 * Lets `fuzz()` take objects where a command takes files. Each object is replaced with a placeholder such as
 * `<workload>`, which stands for a path in the request and the plan, and which the loaders look up.
 */
import { isObject } from '../../base/modules/members.ts';
import type { GivenObjects } from '../../base/modules/user-module.ts';
import { PLAN_OPTIONS } from './option-table.ts';
import { findOption } from './read-options.ts';

/** The flags whose files may be given as objects. */
const OBJECT_FLAGS: readonly string[] = ['target', 'workload', 'nemesis', 'checker', 'model'];

type Options = Readonly<Record<string, unknown>>;

/** Returns the options with placeholders, and the objects if there are any. `test` is a test that no file exports. */
export function extractObjects(
  given: Options,
  test: object | undefined,
): {
  options: Options;
  objects: GivenObjects | undefined;
} {
  const objects = new Map<string, object>(test && [['<test>', test]]);
  const replace = (flag: string, value: unknown): unknown => {
    if (Array.isArray(value)) return value.map((each) => replace(flag, each));
    if (!isObject(value)) return value;
    const placeholder = objects.has(`<${flag}>`) ? `<${flag}-${objects.size}>` : `<${flag}>`;
    objects.set(placeholder, value);
    return placeholder;
  };
  const entries = Object.entries(given).map(([key, value]) => {
    const flag = findOption(PLAN_OPTIONS, key)?.[1].flag ?? '';
    return [key, OBJECT_FLAGS.includes(flag) ? replace(flag, value) : value];
  });
  return { options: Object.fromEntries(entries), objects: objects.size > 0 ? objects : undefined };
}

/** Returns the flags that the objects stand in for. */
export function listObjectFlags(objects: GivenObjects): string[] {
  return ['test', ...OBJECT_FLAGS].filter((flag) => objects.has(`<${flag}>`));
}

/** Returns a clause such as `fuzz() was given objects instead of files (workload, model)`. */
export function describeObjects(flags: readonly string[]): string {
  return `fuzz() was given objects instead of files (${flags.join(', ')})`;
}
