/** Derives a command's flags from the table of options. */
import type { Option, OptionTable } from '../runner/options/option.ts';
import { FLAG_GROUPS } from './help/flag-groups.ts';
import { Flags, type Interfaces } from './oclif.ts';

interface ParsedForms {
  switch: boolean;
  text: string;
  integer: number;
  repeated: string[];
  words: string[];
}

/** The flags by name. The value of one without a default may be undefined. */
export type OptionFlags<Table extends OptionTable> = {
  [Field in keyof Table as Table[Field]['flag']]: Interfaces.OptionFlag<
    | ParsedForms[Table[Field]['type']['form']]
    | (Table[Field] extends { readonly default: unknown } ? never : undefined)
  >;
};

const GROUPS = FLAG_GROUPS.map(({ heading }) => heading);

export function toFlags<Table extends OptionTable>(table: Table): OptionFlags<Table> {
  const options = Object.values(table).toSorted(
    (a, b) => GROUPS.indexOf(a.group) - GROUPS.indexOf(b.group),
  );
  return Object.fromEntries(
    options.map((option) => [option.flag, toFlag(option)]),
  ) as OptionFlags<Table>;
}

function toFlag(option: Option): object {
  const { char, aliases, exclusive, dependsOn, min, allowNo, default: fallback } = option;
  const settings = { char, aliases, exclusive, dependsOn, min, allowNo, default: fallback };
  const common = {
    ...Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined)),
    description: option.help,
    helpGroup: option.group,
  };
  switch (option.type.form) {
    case 'switch':
      return Flags.boolean(common);
    case 'integer':
      return Flags.integer(common);
    case 'text':
      return Flags.string(common);
    case 'repeated':
      return Flags.string({ ...common, multiple: true, multipleNonGreedy: true });
    case 'words':
      return Flags.string({ ...common, multiple: true });
  }
}
