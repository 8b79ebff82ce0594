/**
 * Makes `--flag=VALUE` take any value. oclif rejects one that looks like another flag of the command, such as `-Dx=1`,
 * so the value passes through its parser behind a character that no argument can contain.
 */
import type { Interfaces } from './oclif.ts';

const ESCAPE = '\0';

type Definitions = Interfaces.FlagInput;

export function escapeValues(argv: readonly string[], flags: Definitions): string[] {
  const names = Object.entries(flags).flatMap(([name, flag]) =>
    flag.type === 'option' && flag.options === undefined ? [name, ...(flag.aliases ?? [])] : [],
  );
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  return argv.map((word, i) => {
    if (i >= end) return word;
    // The options of a JVM are accepted as a separate word too.
    if (argv[i - 1] === '--arg' && /^-D./.test(word)) return ESCAPE + word;
    const [, name = ''] = /^--([^=]+)=-/.exec(word) ?? [];
    return names.includes(name) ? word.replace('=', `=${ESCAPE}`) : word;
  });
}

export function unescapeValue(value: string): string {
  return value.replace(ESCAPE, '');
}

/** Returns flags whose parsers receive the original values. */
export function withUnescaping<T extends Definitions>(flags: T): T {
  const entries = Object.entries(flags).map(([name, flag]) => {
    if (flag.type === 'boolean') return [name, flag];
    const parse: typeof flag.parse = (value, ...rest) => flag.parse(unescapeValue(value), ...rest);
    return [name, { ...flag, parse }];
  });
  return Object.fromEntries(entries) as T;
}
