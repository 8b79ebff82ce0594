/** Relates the knobs that a system declares to the arguments and options of a run. */
import { formatKnob, type Knobs } from '../../runner/plan/plan-server-settings.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';

/** Returns the values of the knobs that the request has set. A value that is part of a longer one does not count. */
export function listKnobs(request: PlanRequest, knobs: Knobs): string[] {
  const words = ` ${[...(request.args ?? []), ...(request.options ?? [])].join(' ')} `;
  return Object.values(knobs).flatMap((values) =>
    values
      .map(formatKnob)
      .filter((setting) => words.includes(` ${setting} `))
      .toSorted((a, b) => b.length - a.length)
      .slice(0, 1),
  );
}
