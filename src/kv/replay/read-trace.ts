/** Reads a recorded trace event by event. */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { TraceEvent } from '../../base/trace-event.ts';
import { UserError } from '../../base/user-error.ts';
import { clusterDir, FILES } from '../../cluster/state/state-directory.ts';
import { NODE_TRACE } from '../target/replica.ts';
import type { RunDirectory } from '../../history/store.ts';
import { mergeTraces, readTraceEvents } from '../trace/gather-trace.ts';

/** Opens the trace of a run. Throws a `UserError` if the run was not traced. */
export async function openRunTrace(run: RunDirectory): Promise<AsyncGenerator<TraceEvent>> {
  if (await isFile(run.trace)) return readTraceEvents(run.trace);
  throw new UserError(
    `${run.dir} has no trace.jsonl: the run was not traced.`,
    'Record a trace with hermes fuzz --trace.',
  );
}

/** Opens the merged traces of a running cluster's replicas. Throws a `UserError` if none is tracing. */
export async function openClusterTrace(name: string): Promise<AsyncGenerator<TraceEvent>> {
  const dir = clusterDir(name);
  const [logs, data] = await Promise.all([
    listDirectory(FILES.logs(dir)),
    listDirectory(join(dir, 'data')),
  ]);
  const traceFileNames = logs.filter((file) => file.endsWith(NODE_TRACE));
  const files = traceFileNames.map((file) => join(FILES.logs(dir), file));
  for (const node of data) {
    const file = join(FILES.data(dir, node), 'trace.jsonl');
    if (await isFile(file)) files.push(file);
  }
  if (files.length > 0)
    return mergeTraces(files, { beganUs: await firstEventTime(files), keyPrefix: '' });
  throw new UserError(
    `No replica of cluster ${name} is writing a trace.`,
    'Enable tracing with "trace on" in hermes repl, or with hermes cluster up --trace.',
  );
}

async function firstEventTime(files: readonly string[]): Promise<number> {
  const firstTimes = await Promise.all(
    files.map(async (file) => (await readTraceEvents(file).next()).value?.at ?? Infinity),
  );
  return Math.min(...firstTimes);
}

async function listDirectory(directory: string): Promise<string[]> {
  const names: string[] = await readdir(directory).catch(() => []);
  return names.toSorted();
}

async function isFile(path: string): Promise<boolean> {
  const stats = await stat(path).catch(() => undefined);
  return stats?.isFile() === true;
}
