/** The log of a node, from the lines in which scripts print it. */

export interface LogEntry {
  readonly index: number;
  readonly term: string;
  readonly committed: boolean;
}

/** Entries that are drawn, the last ones. */
const DRAWN = 6;

/** None for a protocol without a log. */
export function logOf(lines: ReadonlyMap<string, string>): LogEntry[] {
  const committed = Number(lines.get('committed') ?? 0);
  const entries = [...lines].flatMap(([name, text]): LogEntry[] => {
    const index = Number(/^log (\d+)$/.exec(name)?.[1] ?? Number.NaN);
    return Number.isNaN(index)
      ? []
      : [{ index, term: text.split(' ')[0] ?? '', committed: index <= committed }];
  });
  return entries.slice(-DRAWN);
}
