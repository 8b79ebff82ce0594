/** Reads the lines of trace files. */
import type { TraceEvent } from '../../base/trace-event.ts';

/** The event in a line. Undefined: the line is empty, incomplete (its writer was killed), or no event. */
export function parseTraceLine(line: string): TraceEvent | undefined {
  if (!line.startsWith('{') || !line.endsWith('}')) return undefined;
  try {
    const event = JSON.parse(line) as Partial<TraceEvent>;
    const sound = typeof event.at === 'number' && typeof event.node === 'string';
    return sound && typeof event.type === 'string' ? (event as TraceEvent) : undefined;
  } catch {
    return undefined;
  }
}
