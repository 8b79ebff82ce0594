/** The functions that a test file imports. They only build data, so importing them loads no runner. */
import { locateFile } from '../../base/modules/user-exception.ts';
import { parseDuration } from '../../base/parse-duration.ts';
import { pickWeighted } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import type { BuiltInFault, Duration, Generator, Test } from './test.ts';

/** The symbol is registered because a user's file may load a second copy of this module. */
const ORIGIN = Symbol.for('hermes.test');

/** Where a test was defined, and its members at that time. A copy of the test keeps this. */
export interface Origin {
  readonly file: string | undefined;
  readonly members: Readonly<Record<string, unknown>>;
}

/** Returns the test, and remembers the file that defines it. */
export function defineTest<
  Client,
  State = null,
  Inputs = object,
  Names extends string = string,
  Setup = undefined,
  Prepared = undefined,
>(
  test: Test<Client, State, Inputs, Names, Setup, Prepared>,
): Test<Client, State, Inputs, Names, Setup, Prepared> {
  const origin: Origin = { file: locateFile(new Error('origin')), members: { ...test } };
  return Object.assign(test, { [ORIGIN]: origin });
}

export function getOrigin(test: object): Origin | undefined {
  return (test as { readonly [ORIGIN]?: Origin })[ORIGIN];
}

/** Pauses one of the services that match a pattern. */
export function pause(services: string, duration?: Duration): BuiltInFault {
  return { kind: 'pause', services, ...(duration && { duration }) };
}

/** Kills one of the services that match a pattern, and restarts it after the duration. */
export function kill(services: string, duration?: Duration): BuiltInFault {
  return { kind: 'kill', services, ...(duration && { duration }) };
}

/** Stops one of the services that match a pattern gracefully, and starts it on its files after the duration. */
export function restart(services: string, duration?: Duration): BuiltInFault {
  return { kind: 'restart', services, ...(duration && { duration }) };
}

/** Separates one of the services that match a pattern from the other services. Clients still reach it. */
export function partition(services: string, duration?: Duration): BuiltInFault {
  return { kind: 'partition', services, ...(duration && { duration }) };
}

/** Chooses actions at random, in proportion to their weights. */
export function mix(weights: Readonly<Record<string, number>>): Generator {
  return ({ random }) => pickWeighted(random, weights, Object.keys(weights)) ?? '';
}

/** Gives the first `threads` clients one generator, and the others another, which sees only those. */
export function reserve(threads: number, reserved: Generator, rest: Generator): Generator {
  return (at) =>
    at.thread < threads
      ? generate(reserved, { ...at, threads })
      : generate(rest, { ...at, thread: at.thread - threads, threads: at.threads - threads });
}

/** Uses each generator for its duration. The last one continues until the run ends. */
export function phases(...steps: [Duration, Generator][]): Generator {
  return (at) => {
    let { timeMs } = at;
    for (const [i, [duration, generator]] of steps.entries()) {
      const lengthMs = requireDuration(duration, 'the duration of a phase');
      if (timeMs < lengthMs || i === steps.length - 1)
        return generate(generator, { ...at, timeMs });
      timeMs -= lengthMs;
    }
    return '';
  };
}

export function generate(
  generator: Generator,
  at: Parameters<Exclude<Generator, string>>[0],
): string {
  return typeof generator === 'string' ? generator : generator(at);
}

/** Returns the milliseconds of a duration. Throws a `UserError` that mentions `name` if it is malformed. */
export function requireDuration(duration: unknown, name: string): number {
  const ms = parseDuration(String(duration));
  if (ms !== undefined) return ms;
  throw new UserError(
    `${name} is ${JSON.stringify(duration)}, but must be a number with a unit.`,
    "For example: '500ms', '3s' or '2m'.",
  );
}
