/** Defines what an option is, and the parsers of its values. */
import { parseMegabytes } from '../../base/megabytes.ts';
import { UserError } from '../../base/user-error.ts';
import { parseHosts } from '../../cluster/hosts/host-names.ts';

/** How a flag takes values: not at all, once, once per occurrence, or as all the words that follow it. */
type Form = 'switch' | 'text' | 'integer' | 'repeated' | 'words';

/** `Input` is what a program or a test file may give, and `Value` what the runner receives. */
export interface OptionType<Value = unknown, Input = never, F extends Form = Form> {
  readonly form: F;
  /** Throws a `UserError` that mentions `name` if the value is malformed. */
  readonly parse: (given: Input, name: string) => Value;
}

export interface Option {
  readonly flag: Lowercase<string>;
  readonly type: OptionType;
  /** The heading in `--help-all`, which also determines the topic of `hermes help` that lists the option. */
  readonly group: string;
  /** `--help` shows only the text before the first semicolon. */
  readonly help: string;
  readonly char?: 'D' | 'n' | 'r' | 'w';
  /** Jepsen's names for the flag, which `help` must mention. */
  readonly aliases?: readonly string[];
  /** Another name in files and objects, but not on the command line. */
  readonly keyAlias?: string;
  readonly min?: number;
  readonly default?: string | number | boolean;
  readonly allowNo?: true;
  /** The flags that conflict with this one, and those that it requires. */
  readonly exclusive?: readonly string[];
  readonly dependsOn?: readonly string[];
  /** Whether the value is a path, which a file gives relative to itself. With `or name`, it may also be a built-in's name. */
  readonly path?: 'always' | 'or name';
  /**
   * Whether the `x-hermes` block may set it. A Compose file may come from anyone, so this excludes the options that run
   * code on the host or lift a guard.
   */
  readonly inCompose?: true;
  /** Whether it selects or keeps a single run, and so does not apply to a hunt. */
  readonly singleRun?: true;
}

export type OptionTable = Readonly<Record<string, Option>>;

/** The parsed options by field. */
export type OptionValues<Table extends OptionTable> = {
  readonly [Field in keyof Table]?: ReturnType<Table[Field]['type']['parse']> | undefined;
};

/** The options as a program gives them: by field, or by flag in camel case. */
export type OptionInputs<Table extends OptionTable> = {
  readonly [Field in keyof Table as Field | CamelCase<Table[Field]['flag']>]?:
    | Parameters<Table[Field]['type']['parse']>[0]
    | undefined;
};

type CamelCase<Flag> = Flag extends `${infer First}-${infer Rest}`
  ? `${First}${Capitalize<CamelCase<Rest>>}`
  : Flag;

type Texts = string | readonly string[];

export const BOOLEAN: OptionType<boolean, boolean, 'switch'> = {
  form: 'switch',
  parse: (given, name) =>
    typeof given === 'boolean' ? given : reject(name, given, 'true or false'),
};

export const TEXT: OptionType<string, string, 'text'> = { form: 'text', parse: parseText };

/** A number, or text such as `2n` or `max`. */
export const QUANTITY: OptionType<string, string | number, 'text'> = {
  form: 'text',
  parse: parseText,
};

export const INTEGER: OptionType<number, number, 'integer'> = {
  form: 'integer',
  parse: parseNumber,
};

export const NUMBER: OptionType<number, number, 'text'> = { form: 'text', parse: parseNumber };

export const VALUE_SIZE: OptionType<number | 'mixed', number | 'mixed', 'text'> = {
  form: 'text',
  parse(given, name) {
    if (given === 'mixed') return given;
    const isCount = /^\d+$/.test(String(given));
    return isCount ? Number(given) : reject(name, given, 'a number of bytes, or mixed');
  },
};

/** A number of megabytes, or text such as `512m` or `8g`. */
export const MEGABYTES: OptionType<number, number | string, 'text'> = {
  form: 'text',
  parse: (given, name) =>
    typeof given === 'string' ? parseMegabytes(given, name) : parseNumber(given, name),
};

/** Values that may contain commas, such as paths and regular expressions. */
export const REPEATED: OptionType<readonly string[], Texts, 'repeated'> = {
  form: 'repeated',
  parse: parseTexts,
};

/** Values whose commas belong to a syntax of their own. */
export const WORDS: OptionType<readonly string[], Texts, 'words'> = {
  form: 'words',
  parse: parseTexts,
};

export const LIST: OptionType<readonly string[], Texts, 'words'> = {
  form: 'words',
  parse: (given, name) => parseTexts(given, name).flatMap((text) => text.split(',')),
};

/** A number of nodes, or their names. */
export const NODES: OptionType<number | readonly string[], number | Texts, 'text'> = {
  form: 'text',
  parse: (given, name) =>
    typeof given === 'number' || (typeof given === 'string' && /^\d+$/.test(given))
      ? Number(given)
      : LIST.parse(given, name),
};

export const HOSTS: OptionType<readonly string[], Texts, 'text'> = {
  form: 'text',
  parse: (given, name) => parseHosts(parseTexts(given, name).join(',')),
};

function parseText(given: unknown, name: string): string {
  const isScalar = typeof given === 'string' || typeof given === 'number';
  return isScalar ? String(given) : reject(name, given, 'a string');
}

function parseTexts(given: unknown, name: string): string[] {
  return [given].flat().map((each) => parseText(each, name));
}

function parseNumber(given: unknown, name: string): number {
  const value = typeof given === 'string' && given.trim() !== '' ? Number(given) : given;
  return Number.isFinite(value) ? (value as number) : reject(name, given, 'a number');
}

/** Only a scalar is quoted, because an object may hold a secret. */
function reject(name: string, given: unknown, expected: string): never {
  const isScalar = ['string', 'number', 'boolean'].includes(typeof given);
  throw new UserError(
    `Invalid ${name}${isScalar ? ` "${String(given)}"` : ''}: expected ${expected}.`,
    'hermes fuzz --help-all describes the options.',
  );
}
