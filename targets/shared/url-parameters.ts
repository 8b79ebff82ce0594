/** Validates the query parameters of a database URL. */
import { UserError } from '../../src/cluster/target-api.ts';

/** The values that each parameter may have. An empty list allows any value. */
type Allowed<Name extends string> = Readonly<Record<Name, readonly string[]>>;

/**
 * Returns the parameters under their spelling in `allowed`, ignoring case. Throws a `UserError` for any other name or
 * value, because ignoring it could test another configuration than the user intended.
 */
export function parseParameters<Name extends string>(
  parameters: Readonly<Record<string, string>>,
  allowed: Allowed<Name>,
): Partial<Record<Name, string>> {
  const names = Object.keys(allowed) as Name[];
  const entries = Object.entries(parameters).map(([given, text]) => {
    const name = findIgnoringCase(names, given);
    if (name === undefined)
      throw new UserError(
        `the URL parameter ${given} is not supported.`,
        `Remove it; hermes accepts ${names.join(', ')}. Certificates go in --ca, --cert and --tls-key, and --mode selects the consistency.`,
      );
    const values = allowed[name];
    const value = values.length === 0 ? text : findIgnoringCase(values, text);
    if (value === undefined)
      throw new UserError(`Invalid ${given} "${text}": expected ${values.join(' or ')}.`);
    return [name, value];
  });
  return Object.fromEntries(entries) as Partial<Record<Name, string>>;
}

function findIgnoringCase<T extends string>(names: readonly T[], text: string): T | undefined {
  return names.find((name) => name.toLowerCase() === text.toLowerCase());
}
