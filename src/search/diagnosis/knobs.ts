/** Relates the knobs that a system declares to the arguments and options of a run. */
import type { PlanContext } from '../../runner/plan/plan-context.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';
import type { KnobSetting } from '../../runner/plan/subject.ts';

export type Knobs = Readonly<Record<string, readonly KnobSetting[]>>;

/** Leaves out the knobs that the user has set. */
export function selectKnobs(
  { args = [], options = [] }: PlanRequest,
  { subject, build }: PlanContext,
): Knobs {
  // A setting may be one argument (`--name=value`) or two (`--name`, `value` or `-c`, `name=value`).
  const namesIn = (words: readonly string[]): string[] =>
    words.flatMap((word) => /^(?:--[^=]+|[^=]+(?==))/.exec(word) ?? []);
  const fixed = new Set([
    ...namesIn(args),
    ...options.flatMap((text) => text.split(',')).map((text) => text.split('=')[0]),
  ]);
  const knobs: Knobs = subject.knobs ?? subject.target.knobs?.(build?.version) ?? {};
  return Object.fromEntries(
    Object.entries(knobs).filter(
      ([, values]) =>
        values.length > 0 &&
        !values.some((value) =>
          namesIn(value.args ?? value.options ?? []).some((name) => fixed.has(name)),
        ),
    ),
  );
}

/** Returns the values of the knobs that the request has set. A value that is part of a longer one does not count. */
export function listKnobs(request: PlanRequest, knobs: Knobs): string[] {
  const words = ` ${[...(request.args ?? []), ...(request.options ?? [])].join(' ')} `;
  return Object.values(knobs).flatMap((values) =>
    values
      .map(({ args = [], options = [] }) => [...args, ...options].join(' '))
      .filter((setting) => words.includes(` ${setting} `))
      .toSorted((a, b) => b.length - a.length)
      .slice(0, 1),
  );
}
