/** A run in a store, from hermes, Jepsen or Maelstrom, as the pages show it. */
import { open, stat } from 'node:fs/promises';
import { join, relative, resolve, sep } from 'node:path';
import { jepsenRuns } from '../../history/jepsen-store.ts';
import { runDirectory, runsIn } from '../../history/store.ts';
import { type StoredRunSummary, summarizeStoredRun } from '../../kv/replay/stored-runs.ts';
import { summarizeAnomalies } from '../../report/verdict-text.ts';
import { readResults } from '../../runner/run/results/read-run.ts';

export interface StoredRun extends StoredRunSummary {
  /** The run's slash-separated path in the store, such as `rmw/20261222T201357Z-2`. */
  readonly id: string;
  /** Whether the run was recorded by Jepsen or Maelstrom. */
  readonly foreign: boolean;
  /** The leading anomaly of an invalid run, and the number of others. */
  readonly failure: string | undefined;
}

/** A cache of a store's runs. A run is reread only when it has changed. */
export class StoredRuns {
  readonly store: string;
  readonly #cache = new Map<string, { readonly stamp: string; readonly run: StoredRun }>();

  constructor(store: string) {
    this.store = resolve(store);
  }

  /** Returns all runs, newest first. */
  async all(): Promise<StoredRun[]> {
    const jepsen = new Set(await jepsenRuns(this.store));
    const dirs = new Set([...(await runsIn(this.store)), ...jepsen]);
    for (const dir of this.#cache.keys()) if (!dirs.has(dir)) this.#cache.delete(dir);
    const runs = await Promise.all([...dirs].map((dir) => this.#read(dir, jepsen.has(dir))));
    return runs.toSorted((a, b) => (a.startedAt < b.startedAt ? 1 : -1));
  }

  /** Returns the run that contains a path in the store. */
  async at(path: string): Promise<StoredRun | undefined> {
    return (await this.all()).find(({ id }) => path === id || path.startsWith(`${id}/`));
  }

  async #read(dir: string, jepsen: boolean): Promise<StoredRun> {
    const stamp = await readFingerprint(dir);
    const cached = this.#cache.get(dir);
    if (cached?.stamp === stamp && !cached.run.goesOn) return cached.run;
    const summary = await summarizeStoredRun(dir);
    const run: StoredRun = {
      ...(jepsen ? await readJepsenRun(summary) : summary),
      id: relative(this.store, dir).split(sep).join('/'),
      foreign: jepsen,
      failure: summary.valid === false ? await readFailure(dir) : undefined,
    };
    this.#cache.set(dir, { stamp, run });
    return run;
  }
}

async function readFailure(dir: string): Promise<string | undefined> {
  const { anomalies } = (await readResults(runDirectory(dir).results)) ?? {};
  return Array.isArray(anomalies) ? summarizeAnomalies(anomalies) : undefined;
}

/** Returns a fingerprint that changes when files are added or removed and when results are written. */
async function readFingerprint(dir: string): Promise<string> {
  const files = ['', 'results.json', 'results.edn'].map((name) => join(dir, name));
  const stats = await Promise.all(files.map((file) => stat(file).catch(() => undefined)));
  return stats.map((file) => file?.mtimeMs ?? 0).join(' ');
}

/** Fills in the details of a Jepsen test, whose directory has a different layout. */
async function readJepsenRun({
  broken: _,
  ...summary
}: StoredRunSummary): Promise<StoredRunSummary> {
  const valid = lastVerdict(await readTail(join(summary.dir, 'results.edn')));
  const maelstrom = await stat(join(summary.dir, 'node-logs')).catch(() => undefined);
  const what = `${maelstrom === undefined ? 'Jepsen' : 'Maelstrom'} test`;
  return { ...summary, seed: null, what, valid, goesOn: false };
}

/** Returns the overall verdict, which is the last `:valid?` in the results. */
function lastVerdict(text: string): StoredRun['valid'] {
  const [, word] = /:valid\? :?(true|false|unknown)(?![\s\S]*:valid\? )/.exec(text) ?? [];
  return word === undefined ? null : word === 'unknown' ? word : word === 'true';
}

const TAIL_BYTES = 8192;

async function readTail(path: string): Promise<string> {
  const file = await open(path).catch(() => undefined);
  if (file === undefined) return '';
  try {
    const { size } = await file.stat();
    const { buffer, bytesRead } = await file.read({
      buffer: Buffer.alloc(TAIL_BYTES),
      position: Math.max(0, size - TAIL_BYTES),
    });
    return buffer.toString('utf8', 0, bytesRead);
  } finally {
    await file.close();
  }
}
