/**
 * One seed, from plan to verdict: open the system, run clients and faults, check what was recorded,
 * write `results.json`, take the system down.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { aborted } from '../../base/aborted.ts';
import { checkHistory, joinVerdicts } from '../../checkers/check.ts';
import { Follower } from '../../checkers/online/follower.ts';
import type { Limits, Verdict } from '../../checkers/verdict.ts';
import { openWriter } from '../../history/batch-writer.ts';
import { openRecorder, type Recorder } from '../../history/recorder.ts';
import { createRun, type RunFolder } from '../../history/store.ts';
import { writeWhole } from '../../history/write-whole.ts';
import type { History } from '../../history/event.ts';
import type { System } from '../target.ts';
import { Attempts } from './attempts.ts';
import { type CheckLimits, checkFile } from '../../checkers/analyze/check-in-worker.ts';
import { Drive } from './drive.ts';
import type { Driven, Progress, SeenViolation } from './driven.ts';
import { headerOf } from './history-header.ts';
import { judge } from './judge.ts';
import { patternsOf } from '../../checkers/analyze/log-patterns.ts';
import { DEFAULT_PANIC_PATTERNS, type Panic } from './panics.ts';
import { findPanics, logTails, redactLogs } from './run-logs.ts';
import { shapeOf } from '../nemesis/kinds.ts';
import { makePlan } from '../plan/make-plan.ts';
import { judgeNodeLogs } from '../../checkers/analyze/node-logs.ts';
import type { Plan } from '../plan/plan.ts';
import { againLine } from '../plan/plan-request.ts';
import { readSamples } from './read-samples.ts';
import { type LoopDelay, makeResults, type Results } from './results.ts';
import { RunClock } from './run-clock.ts';
import type { TestSetup } from '../plan/test-setup.ts';
import type { Stops } from './stops.ts';
import { listWarnings } from '../plan/plan-warnings.ts';

export interface FuzzRunOptions extends Stops {
  readonly store: string;
  /** When to leave the cluster running; `on-failure`: when the run was not valid. */
  readonly keep: 'never' | 'on-failure' | 'always';
  readonly allowMissingFaults: boolean;
  /** It is one of several runs: a fault that had no effect here may have had one in another. */
  readonly several?: boolean | undefined;
  readonly check: CheckLimits;
  /** Regular expressions that no line of the nodes' logs may match. */
  readonly logPatterns?: readonly string[] | undefined;
  /** No further operation or fault once the history so far is invalid. */
  readonly stopOnViolation?: boolean | undefined;
  /** Run exactly this plan; absent: one is made of the setup's request and the seed. */
  readonly plan?: Plan | undefined;
  /** Gathers what clients, faults and replicas do in `trace.jsonl`. `true`: refuse replicas that write no trace. */
  readonly trace?: boolean | 'if possible' | undefined;
  /** Draws the run, for `throughput.svg` in its folder; absent: no drawing. Pure. */
  readonly draw?: ((run: DrawnRun) => string) | undefined;
  /** Makes the page of the run, `report.html` in its folder; absent: none. Pure. */
  readonly page?: ((run: PagedRun) => string) | undefined;
}

/** What a drawing of a run is made of. */
export interface DrawnRun {
  readonly plan: Plan;
  readonly history: History;
  /** Lines of `events.jsonl`, without the samples of state. */
  readonly samples: readonly Readonly<Record<string, unknown>>[];
}

/** What the page of a run is made of. */
export interface PagedRun extends DrawnRun {
  readonly results: Results;
}

/** Callbacks for whoever watches a run. */
export interface FuzzObserver {
  onPlan?(plan: Plan, folder: RunFolder, warnings: readonly string[]): void;
  /** A step of starting the system began. */
  onPhase?(phase: string): void;
  /** The first operation is about to begin; `look` shows the run whenever it is called. */
  onRunning?(look: () => Progress): void;
  /** Clients saw a violation: the run will be invalid. */
  onViolation?(seen: SeenViolation): void;
  onChecking?(): void;
}

export interface FuzzResult {
  readonly plan: Plan;
  readonly results: Results;
  readonly verdict: Verdict;
  readonly history: History;
  readonly folder: RunFolder;
}

/** Throws a `UserError` for what a person can mend; a run that went wrong is a result. */
export async function fuzzRun(
  setup: TestSetup,
  seed: number,
  options: FuzzRunOptions,
  observer: FuzzObserver,
): Promise<FuzzResult> {
  const plan = options.plan ?? makePlan(setup.request, seed, setup.context);
  const { store } = options;
  const folder = await createRun({
    store,
    workload: plan.workload.name,
    seed,
    startedAt: new Date(),
  });
  await writeWhole(folder.plan, [`${JSON.stringify(plan, null, 2)}\n`]);
  observer.onPlan?.(plan, folder, listWarnings(plan, setup.context.subject));
  const opening = AbortSignal.any([options.interrupt, options.abort]);
  const run = runName();
  let system: System | undefined;
  try {
    system = await setup.open(plan, {
      run,
      logDir: folder.nodes,
      trace: options.trace ?? false,
      onPhase: (phase) => observer.onPhase?.(phase),
      signal: opening,
    });
    return await runOn(system, { name: run, setup, plan, folder, options, observer });
  } catch (error) {
    await system?.stop();
    await redactLogs(folder.nodes).catch(() => {});
    throw error;
  }
}

interface Run {
  readonly name: string;
  readonly setup: TestSetup;
  readonly plan: Plan;
  readonly folder: RunFolder;
  readonly options: FuzzRunOptions;
  readonly observer: FuzzObserver;
}

async function runOn(system: System, run: Run): Promise<FuzzResult> {
  const { plan, folder, options, observer } = run;
  const recorded = await record(system, run);
  const { driven, recorder, loopDelay, beganUs, attempts } = recorded;
  const { traceHash } = system;
  observer.onChecking?.();
  // The logs are read while the nodes still run, because hermes' own shutdown of the cluster is not under test.
  const panics = await attempts.try("reading the nodes' logs", () => panicsIn(run, driven));
  const tails = await logTails(folder.nodes);
  const stop = (): Promise<{ readonly left: readonly string[] } | undefined> =>
    attempts.try('ending the cluster', () => system.stop());
  const early = options.keep === 'never' ? stop() : undefined;
  const checked = await Promise.race([check(recorded, run), aborted(options.abort)]);
  // Nodes may still log something while they end.
  await early;
  await attempts.try('masking secrets in the logs', () => redactLogs(folder.nodes));
  const logs = await judgeNodeLogs(folder.history, options.logPatterns);
  const verdict = judge(joinVerdicts([checked, ...logs]), driven, {
    allowMissingFaults: options.allowMissingFaults || options.several === true,
    mustServe: plan.sim !== undefined,
    panics: panics ?? [],
  });
  if (options.keep === 'always' || (options.keep === 'on-failure' && verdict.valid !== true))
    await attempts.try('keeping the cluster', () => keep(system));
  const stopped = await (early ?? stop());
  const { history } = recorder;
  // A simulated run has written its trace as it went on.
  if ((options.trace ?? false) !== false && plan.sim === undefined) {
    await attempts.try('gathering the trace', async () =>
      run.setup.context.subject.gatherTrace?.(folder, { name: run.name, beganUs, history }),
    );
  }
  const { draw, page } = options;
  const wanted = draw !== undefined || page !== undefined;
  const samples = wanted ? await readSamples(folder.events).catch(() => []) : [];
  const shown: DrawnRun = { plan, history, samples };
  const results = makeResults({
    plan,
    verdict,
    driven,
    events: history.events,
    // Nothing is late in virtual time.
    loopDelay: plan.sim === undefined ? loopDelay : { p50Ms: 0, p99Ms: 0, maxMs: 0 },
    traceHash,
    folder,
    again:
      options.plan === undefined
        ? againLine(run.setup.request, plan.seed, options)
        : `hermes replay ${folder.dir}`,
    left: stopped?.left ?? [],
    logs: verdict.valid === 'unknown' && NOT_RECOVERED.has(verdict.reason) ? tails : undefined,
  });
  const written = await writeRun(results, shown, run, attempts);
  return { plan, results: written, verdict, history, folder };
}

const NOT_RECOVERED: ReadonlySet<string> = new Set(['not-recovered', 'not-served']);

async function panicsIn({ plan, setup, folder }: Run, { faults }: Driven): Promise<Panic[]> {
  const patterns =
    plan.panicPatterns === undefined
      ? (setup.context.panicPatterns ?? DEFAULT_PANIC_PATTERNS)
      : patternsOf(plan.panicPatterns);
  const diskErrors = faults
    .filter(({ fault, startNs }) => startNs !== undefined && shapeOf(fault)?.ends === true)
    .flatMap(({ nodes }) => nodes);
  return findPanics(folder.nodes, patterns, diskErrors);
}

/** Writes drawing, page and results. Returns the results, whose notes name what could not be written. */
async function writeRun(
  made: Results,
  shown: DrawnRun,
  { folder, options: { draw, page } }: Run,
  attempts: Attempts,
): Promise<Results> {
  const files: Record<string, string> = { ...made.files };
  const results = (): Results => ({ ...made, files, notes: [...made.notes, ...attempts.failed] });
  const write = async (name: 'throughput' | 'report' | 'results', text: () => string) => {
    files[name] = folder[name];
    const whole = async (): Promise<void> => writeWhole(folder[name], [text()]);
    if (!(await attempts.done(`making ${folder[name]}`, whole))) delete files[name];
  };
  if (draw !== undefined) await write('throughput', () => draw(shown));
  if (page !== undefined) await write('report', () => page({ ...shown, results: results() }));
  await write('results', () => `${JSON.stringify(results(), null, 2)}\n`);
  return results();
}

/** Judges the history on disk. If it could not be written in full, judges the one in memory. */
async function check({ recorder, whole, attempts }: Recorded, run: Run): Promise<Verdict> {
  const { folder, options } = run;
  const judged = whole
    ? await attempts.try('reading the history again', () =>
        checkFile({ path: folder.history, request: {} }, options.check),
      )
    : undefined;
  return judged?.verdict ?? checkHistory(recorder.history, { limits: IN_MEMORY });
}

/** Limits a check that has no worker that could be ended. */
const IN_MEMORY: Limits = { steps: 5_000_000 };

interface Recorded {
  readonly driven: Driven;
  readonly recorder: Recorder;
  readonly loopDelay: LoopDelay;
  /** Monotonic time of this machine when the run began, µs. */
  readonly beganUs: number;
  /** Everything recorded is on disk. */
  readonly whole: boolean;
  readonly attempts: Attempts;
}

/** Runs the plan on the open system. */
async function record(system: System, run: Run): Promise<Recorded> {
  const { plan, folder, options, observer, setup } = run;
  const clock = new RunClock(system);
  const recorder = await openRecorder({
    path: folder.history,
    header: headerOf(plan, setup.context.workload),
    nowNs: () => clock.nowNs(),
    onError: () => drive.interrupt(),
  });
  const events = await openWriter(folder.events);
  const { workload } = setup.context;
  const drive = new Drive({
    plan,
    system,
    workload,
    clock,
    recorder,
    follower: new Follower(recorder.history.header),
    warnings: listWarnings(plan, setup.context.subject),
    stopOnViolation: options.stopOnViolation,
    sample: (line) => events.push(line),
    onProgress: (look) => observer.onRunning?.(look),
    onViolation: (seen) => observer.onViolation?.(seen),
  });
  const delay = monitorEventLoopDelay({ resolution: 5 });
  delay.enable();
  if (plan.initialCheck !== undefined) observer.onPhase?.('initial check of the client');
  const undo = onAbort(options, drive);
  try {
    const driven = await Promise.race([drive.run(), aborted(options.abort)]);
    const beganUs = Number(process.hrtime.bigint() / 1000n) - Math.round(clock.nowNs() / 1000);
    const attempts = new Attempts();
    const whole = await attempts.done('writing the history', () => recorder.close());
    await attempts.try('writing what happened to the nodes', () => events.close());
    return { driven, recorder, loopDelay: delayOf(delay), beganUs, whole, attempts };
  } finally {
    undo();
    delay.disable();
    await Promise.allSettled([recorder.close(), events.close()]);
  }
}

function onAbort({ interrupt }: FuzzRunOptions, drive: Drive): () => void {
  const stop = (): void => drive.interrupt();
  if (interrupt.aborted) stop();
  interrupt.addEventListener('abort', stop, { once: true });
  return () => interrupt.removeEventListener('abort', stop);
}

/** The monitor samples every 5 ms: only what is beyond that is delay. */
function delayOf(delay: { percentile(p: number): number; readonly max: number }): LoopDelay {
  const ms = (ns: number): number => Math.max(0, Math.round(ns / 1e4 - 500) / 100);
  return { p50Ms: ms(delay.percentile(50)), p99Ms: ms(delay.percentile(99)), maxMs: ms(delay.max) };
}

async function keep(system: System): Promise<void> {
  if ('keep' in system && typeof system.keep === 'function')
    await (system.keep as () => Promise<void>)();
}

let runs = 0;

/** Short, since it is part of a socket's path, whose length is limited. */
function runName(): string {
  runs += 1;
  return `fuzz-${process.pid.toString(36)}-${runs}`;
}
