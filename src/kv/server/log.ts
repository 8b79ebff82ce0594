/**
 * The process log of a replica, written to stderr as one JSON object per line. `-v` adds state changes and `-vv` adds
 * every message. The lines of one event loop iteration are written together, which keeps `-vv` fast enough.
 */
import type { NodeName } from '../../base/operation.ts';

/** Level 0 logs only essential events, 1 adds state changes, and 2 adds every message. */
export type Verbosity = 0 | 1 | 2;

export type LogLevel = 'error' | 'warn' | 'info' | 'debug' | 'trace';

export interface Log {
  verbosity: Verbosity;
  error(event: string, fields?: LogFields): void;
  warn(event: string, fields?: LogFields): void;
  info(event: string, fields?: LogFields): void;
  /** Logs a state change, at `-v` and above. */
  debug(event: string, fields?: LogFields): void;
  /** Logs an individual message, at `-vv`. Callers should check `verbosity` before building the fields. */
  trace(event: string, fields?: LogFields): void;
  /** Writes pending lines immediately. */
  flush(): void;
}

export type LogFields = Readonly<Record<string, unknown>>;

const MAX_LOGGED_BYTES = 256;

/** Printing a value of several megabytes would stall the replica for long enough to evict it. */
function omitLargeValues(_name: string, value: unknown): unknown {
  const isLarge = value instanceof Uint8Array && value.length > MAX_LOGGED_BYTES;
  return isLarge ? `${value.length} bytes` : value;
}

/** Creates a log that passes its lines to `write`, which defaults to stderr. */
export function openLog(
  node: NodeName,
  verbosity: Verbosity,
  write: (lines: string) => void = (lines) => void process.stderr.write(lines),
): Log {
  let pending = '';
  const flush = (): void => {
    if (pending === '') return;
    const lines = pending;
    pending = '';
    write(lines);
  };
  const line = (level: LogLevel, event: string, fields: LogFields | undefined): void => {
    if (pending === '') setImmediate(flush);
    pending += `${JSON.stringify({ time: new Date().toISOString(), node, level, event, ...fields }, omitLargeValues)}\n`;
    if (level === 'error') flush();
  };
  return {
    verbosity,
    error: (event, fields) => line('error', event, fields),
    warn: (event, fields) => line('warn', event, fields),
    info: (event, fields) => line('info', event, fields),
    debug(event, fields) {
      if (this.verbosity >= 1) line('debug', event, fields);
    },
    trace(event, fields) {
      if (this.verbosity >= 2) line('trace', event, fields);
    },
    flush,
  };
}
