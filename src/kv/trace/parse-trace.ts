/** Reads the lines of trace files. */
import type { TraceEvent } from '../../base/trace-event.ts';

/** Parses one line. Returns undefined if it is empty, is not an event, or was truncated when its writer was killed. */
export function parseTraceLine(line: string): TraceEvent | undefined {
  if (!line.startsWith('{') || !line.endsWith('}')) return undefined;
  try {
    const event = JSON.parse(line) as Partial<TraceEvent>;
    const isValid = typeof event.at === 'number' && typeof event.node === 'string';
    return isValid && typeof event.type === 'string' ? (event as TraceEvent) : undefined;
  } catch {
    return undefined;
  }
}
