/**
 * Shrinks a failing test by removing faults and requests while it still fails with the same kind of problem. Each
 * candidate is run as a full test with real nodes.
 */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { plural } from '../../base/format.ts';
import { reductions } from '../../base/reductions.ts';
import { UserError } from '../../base/user-error.ts';
import { readDocument } from '../../runner/run/results/read-run.ts';
import { replaceDirectory } from '../../history/replace-directory.ts';
import type { TestEvent } from '../history.ts';
import { readJournal } from '../network/journal.ts';
import type { TestPlan } from '../plan.ts';
import { involvesClient } from '../../cluster/wire/node-protocol/message.ts';
import { type TestHooks, type TestResult, QUIET_MS, runTest } from '../run-test.ts';
import type { StoredTest } from '../store/stored-test.ts';
import type { Problem } from '../checkers/workload-result.ts';

export interface ShrinkOptions {
  /** A program to run instead of the recorded one. */
  readonly bin: string | undefined;
  /** The number of runs of each candidate plan. A plan counts as failing if more than half of its runs fail. */
  readonly tries: number;
  readonly timeLimitS: number;
  /** The problems of the recorded test, most informative first. */
  readonly problems: readonly Problem[];
}

export interface ShrinkResult {
  readonly before: TestPlan;
  /** The smallest failing test. */
  readonly smallest: TestResult;
  /** How often the smallest test failed when it was repeated at the end. */
  readonly shows: { readonly failures: number; readonly runs: number };
  readonly runs: number;
}

/** Shrinking shortens the pauses between planned events to this many ms, plus an allowance for network latency. */
const MAX_GAP_MS = 200;
/** The minimum and maximum number of times that the smallest test is repeated to measure how often it fails. */
const REPETITIONS = [5, 10] as const;

/** Shrinks a stored test. Returns undefined if the failure does not reproduce. */
export async function shrinkTest(
  stored: StoredTest,
  options: ShrinkOptions,
  hooks: TestHooks,
): Promise<ShrinkResult | undefined> {
  const [problem] = options.problems;
  if (problem === undefined)
    throw new UserError(
      `The test in ${stored.dir} found no problem, so there is nothing to shrink.`,
      'Choose an invalid test.',
    );
  const search = new Search(stored, options, hooks, problem.kind);
  try {
    return await search.run(problem);
  } finally {
    search.clean();
  }
}

class Search {
  readonly #stored: StoredTest;
  readonly #options: ShrinkOptions;
  readonly #hooks: TestHooks;
  readonly #kind: string;
  readonly #scratchDir = mkdtempSync(join(tmpdir(), 'hermes-shrink-'));
  readonly #until: number;
  #best: TestResult | undefined;
  readonly #quietMs: Promise<number>;
  #runs = 0;

  constructor(stored: StoredTest, options: ShrinkOptions, hooks: TestHooks, kind: string) {
    this.#stored = stored;
    this.#options = options;
    this.#hooks = hooks;
    this.#kind = kind;
    this.#quietMs = longestPause(stored.dir).then((ms) => Math.max(QUIET_MS, 1.5 * ms));
    this.#until = performance.now() + options.timeLimitS * 1000;
  }

  clean(): void {
    rmSync(this.#scratchDir, { recursive: true, force: true });
  }

  async run(problem: Problem): Promise<ShrinkResult | undefined> {
    const { plan, history, dir, test } = this.#stored;
    const latency = test.latency.mean;
    const minimal = planForProblem(plan, history, problem, test.concurrency);
    const candidates = [
      compressWaits(minimal, latency),
      minimal,
      compressWaits(plan, latency),
      plan,
    ];
    for (const candidate of candidates) if (await this.#try(candidate)) break;
    if (this.#best === undefined) return undefined;
    await this.#reduce(
      ({ faults }) => faults,
      (current, removed) => ({
        ...current,
        faults: current.faults.filter((fault) => !removed.has(fault)),
      }),
    );
    await this.#reduce(
      ({ requests }) => requests,
      (current, removed) => ({
        ...current,
        requests: current.requests.filter((request) => !removed.has(request)),
      }),
    );
    await this.#try(compressWaits(this.#smallest, latency));
    const best = this.#best as TestResult;
    const smallest = { ...best, dir: await chooseDirectory(dir, best.plan) };
    await replaceDirectory(smallest.dir, (staging) =>
      cpSync(best.dir, staging, { recursive: true }),
    );
    return { before: plan, smallest, shows: await this.#repeat(best.plan), runs: this.#runs };
  }

  get #smallest(): TestPlan {
    return (this.#best as TestResult).plan;
  }

  get #isFinished(): boolean {
    return performance.now() > this.#until || this.#hooks.signal.aborted;
  }

  /** Removes as many of the plan's faults or requests as possible while the test still fails. */
  async #reduce<T>(
    units: (plan: TestPlan) => readonly T[],
    remove: (plan: TestPlan, removed: ReadonlySet<T>) => TestPlan,
  ): Promise<void> {
    const walk = reductions(() => units(this.#smallest));
    for (let next = walk.next(); !next.done && !this.#isFinished;) {
      next = walk.next(await this.#try(remove(this.#smallest, new Set(next.value))));
    }
  }

  async #try(plan: TestPlan): Promise<boolean> {
    if (plan.requests.length + plan.faults.length === 0 || this.#isFinished) return false;
    if (this.#best !== undefined && JSON.stringify(plan) === JSON.stringify(this.#smallest))
      return false;
    const result = await this.#failsReliably(plan);
    if (result === undefined) return false;
    // The result keeps the planned request times instead of the observed ones, because the next candidate is derived
    // from them.
    this.#best = { ...result, plan };
    this.#hooks.note(`fails with ${formatPlanSize(plan)}`);
    return true;
  }

  /**
   * Runs a plan repeatedly, and returns a failing run if more than half of the runs fail. A plan that rarely fails
   * would be a poor reproduction.
   */
  async #failsReliably(plan: TestPlan): Promise<TestResult | undefined> {
    const majority = Math.floor(this.#options.tries / 2) + 1;
    let failed = 0;
    let passed = 0;
    let failing: TestResult | undefined;
    while (failed < majority && passed <= this.#options.tries - majority) {
      if (this.#isFinished) return undefined;
      const result = await this.#runOnce(plan);
      if (this.#fails(result)) [failed, failing] = [failed + 1, result];
      else passed++;
    }
    return failed < majority ? undefined : failing;
  }

  async #repeat(plan: TestPlan): Promise<ShrinkResult['shows']> {
    const shows = { failures: 0, runs: 0 };
    while (shows.runs < REPETITIONS[1] && !this.#hooks.signal.aborted) {
      if (shows.runs >= REPETITIONS[0] && this.#isFinished) break;
      shows.runs++;
      if (this.#fails(await this.#runOnce(plan))) shows.failures++;
    }
    return shows;
  }

  #fails({ problems }: TestResult): boolean {
    return problems.some(({ kind }) => kind === this.#kind);
  }

  async #runOnce(plan: TestPlan): Promise<TestResult> {
    const { test } = this.#stored;
    return runTest(
      {
        test: { ...test, bin: this.#options.bin ?? test.bin },
        plan,
        dir: join(this.#scratchDir, String(this.#runs++)),
        quietMs: await this.#quietMs,
      },
      { ...this.#hooks, note: () => {} },
    );
  }
}

/** A search that ends early must not replace the result of a longer one. */
async function chooseDirectory(testDir: string, plan: TestPlan): Promise<string> {
  const dir = join(testDir, 'shrunk');
  const earlier = await readDocument<TestPlan>(join(dir, 'plan.json'));
  const measure = ({ requests, faults }: TestPlan): number => requests.length + faults.length;
  return earlier !== undefined && measure(plan) > measure(earlier) ? `${dir}-2` : dir;
}

/** Returns the longest gap between two server messages, in ms. */
async function longestPause(dir: string): Promise<number> {
  const times = (await readJournal(dir)).flatMap(({ at, message }) =>
    message === undefined || involvesClient(message) ? [] : [at / 1000],
  );
  return Math.max(0, ...times.slice(1).map((at, i) => at - (times[i] as number)));
}

/** Returns a plan with only the problem's operations and the faults that precede them. */
function planForProblem(
  { requests, faults }: TestPlan,
  history: readonly TestEvent[],
  { operations }: Problem,
  clients: number,
): TestPlan {
  // The k-th request of a client in the plan is its k-th invocation in the history.
  const invoked = requestNumberer();
  const planned = requestNumberer();
  const wanted = new Set<string>();
  for (const { index, type, process, final } of history) {
    if (type !== 'invoke' || process === 'nemesis' || final === true) continue;
    const name = invoked(process % clients);
    if (operations.includes(index)) wanted.add(name);
  }
  const kept = requests.filter(({ client }) => wanted.has(planned(client)));
  const last = kept.at(-1)?.at ?? Infinity;
  return { requests: kept, faults: faults.filter(({ at }) => at <= last) };
}

/** Returns a function that numbers each client's requests: `3 0`, `3 1`, … for client 3. */
function requestNumberer(): (client: number) => string {
  const counts = new Map<number, number>();
  return (client) => {
    const count = counts.get(client) ?? 0;
    counts.set(client, count + 1);
    return `${client} ${count}`;
  };
}

/** Shortens the long waits in a plan without changing the order of events. */
function compressWaits({ requests, faults }: TestPlan, latencyMs: number): TestPlan {
  const times = [
    ...requests.map(({ at }) => at),
    ...faults.flatMap(({ at, until }) => [at, until]),
  ];
  const moved = new Map<number, number>();
  let before = 0;
  let now = 0;
  for (const at of [...new Set(times)].sort((a, b) => a - b)) {
    now += Math.min(MAX_GAP_MS + 4 * latencyMs, at - before);
    before = at;
    moved.set(at, Math.round(now * 100) / 100);
  }
  const to = (at: number): number => moved.get(at) as number;
  return {
    requests: requests.map((request) => ({ ...request, at: to(request.at) })),
    faults: faults.map((fault) => ({ ...fault, at: to(fault.at), until: to(fault.until) })),
  };
}

export function formatPlanSize({ requests, faults }: TestPlan): string {
  return `${plural(requests.length, 'request')}, ${plural(faults.length, 'fault')}`;
}
