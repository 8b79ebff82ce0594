/** The files that the bundler imports as text. */
declare module '*?raw' {
  const text: string;
  export default text;
}

/** The flags of `hermes check`, which the bundler reads from the command. */
declare module 'virtual:check-flags' {
  interface FlagDefinition {
    readonly type: 'boolean' | 'option';
    readonly multiple?: boolean;
    readonly options?: readonly string[];
    readonly default?: string | boolean;
    readonly exclusive?: readonly string[];
    readonly isInteger: boolean;
  }
  export const DEFINITIONS: Readonly<Record<string, FlagDefinition>>;
}
