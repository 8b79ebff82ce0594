/** Reads the default flags that a test file sets. */
import { isPath } from '../base/modules/user-module.ts';
import type { Option } from '../runner/options/option.ts';
import { OPTIONS } from '../runner/options/option-table.ts';
import { loadTest } from '../extensions/test-file/load-test.ts';
import type { Invocation } from './config-file.ts';

/** Returns the position of the test file among the arguments, or -1. */
export function findTestArgument({ argv, flags }: Invocation): number {
  let previous: Invocation['flags'][string] | undefined;
  let values = 0;
  return argv.findIndex((word) => {
    if (word.startsWith('-')) {
      const [name = '', value] = word.replace(/^-+/, '').split('=');
      previous = Object.entries(flags).find(([each, { char, aliases = [] }]) =>
        [each, char, ...aliases].includes(name),
      )?.[1];
      values = value === undefined ? 0 : 1;
      return false;
    }
    if (previous?.type !== 'option') return isPath(word);
    if (values++ === 0) return false;
    // A flag such as --nemesis takes all the words that follow it, which may be files too.
    const isGreedy = previous.multiple === true && previous.multipleNonGreedy !== true;
    return isGreedy ? /\.hermes\.[cm]?[jt]s$/.test(word) : isPath(word);
  });
}

/** Returns the values by flag name. */
export async function readTestFlags(file: string): Promise<Map<string, unknown>> {
  const { options } = await loadTest(file);
  return new Map(
    Object.entries(options).map(([field, value]) => {
      const { flag, type } = (OPTIONS as Readonly<Record<string, Option>>)[field] as Option;
      return [flag, type.form === 'text' && Array.isArray(value) ? value.join(',') : value];
    }),
  );
}
