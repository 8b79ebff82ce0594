/** An entry in a node's log, parsed from its status lines. */

export interface LogEntry {
  readonly index: number;
  readonly term: string;
  readonly committed: boolean;
}

/** The number of most recent entries that are drawn. */
const DRAWN = 6;

/** Returns the last entries of a node's log, or none if the protocol has no log. */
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
