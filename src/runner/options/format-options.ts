/** Formats options as the flags of a command. */
import { shellQuote } from '../../base/shell-quote.ts';
import type { Option, OptionTable, OptionValues } from './option.ts';

/** Returns words for a shell, in the order of the table. Values that equal a flag's default are left out. */
export function formatOptions<Table extends OptionTable>(
  table: Table,
  values: OptionValues<Table>,
): string[] {
  return Object.entries(table).flatMap(([field, option]) => {
    const value: unknown = values[field];
    return value === undefined || value === option.default ? [] : formatOption(option, value);
  });
}

function formatOption({ flag, type, path, allowNo }: Option, value: unknown): string[] {
  if (value === false && allowNo) return [`--no-${flag}`];
  if (type.form === 'switch') return value === true ? [`--${flag}`] : [];
  const texts = [value].flat().map(String);
  const isRepeated = type.form === 'repeated' || path === 'always';
  return (isRepeated ? texts : [texts.join(',')]).flatMap((text) =>
    // A value that starts with a dash, as most server arguments do, would otherwise be taken for a flag.
    flag === 'arg' || /^-./.test(text)
      ? [shellQuote(`--${flag}=${text}`)]
      : [`--${flag}`, shellQuote(text)],
  );
}
