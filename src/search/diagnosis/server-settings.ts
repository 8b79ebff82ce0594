/** Relates the server settings that a system declares to the arguments and options of a run. */
import { formatServerSetting, type Knobs } from '../../runner/plan/plan-server-settings.ts';
import type { PlanRequest } from '../../runner/plan/plan-request.ts';

/** Returns the values of the server settings that the request has set. A value that is part of a longer one does not count. */
export function listServerSettings(request: PlanRequest, serverSettings: Knobs): string[] {
  const words = ` ${[...(request.args ?? []), ...(request.options ?? [])].join(' ')} `;
  return Object.values(serverSettings).flatMap((values) =>
    values
      .map(formatServerSetting)
      .filter((setting) => words.includes(` ${setting} `))
      .toSorted((a, b) => b.length - a.length)
      .slice(0, 1),
  );
}
