/** Parses the durations that users write in flags, test files and scripts. */

const UNIT_MS: Readonly<Record<string, number>> = {
  us: 0.001,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
};

const PART =
  /\s*(\d+(?:\.\d+)?)\s*([um]s|s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:ours?)?|d(?:ays?)?|w(?:eeks?)?)\s*/gy;

/** Returns the milliseconds of a duration such as `500ms`, `1.5h`, `1h30m` or `2 minutes`, or undefined if it is malformed. */
export function parseDuration(text: string): number | undefined {
  let ms = 0;
  let length = 0;
  for (const [part, number, unit = ''] of text.toLowerCase().matchAll(PART)) {
    ms += Number(number) * (UNIT_MS[unit] ?? (UNIT_MS[unit.charAt(0)] as number));
    length += part.length;
  }
  return length > 0 && length === text.length ? ms : undefined;
}
