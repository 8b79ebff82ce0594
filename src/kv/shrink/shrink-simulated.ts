/**
 * Shrinks a failing test plan in the simulator, where failures are deterministic, and renders the smallest failing plan
 * step by step.
 */
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { TraceEvent } from '../../base/trace-event.ts';
import { drawSvg } from '../../base/diagram/draw-svg.ts';
import { drawText } from '../../base/diagram/draw-text.ts';
import type { History } from '../../history/event.ts';
import type { RunDirectory } from '../../history/store.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import type { BestEffort } from '../../runner/run/best-effort.ts';
import type { RunText } from '../sim/run-text.ts';
import { scheduleScene } from '../scene/scene.ts';
import { pageLink } from '../scene/page-text.ts';
import type { ExplicitPlan } from '../../search/trials/explicit-plan.ts';
import { renderSteps, type ShrunkSteps, shrinkSteps, formatTitle } from './shrink-steps.ts';
import type { Presentation, Reproducer } from '../../search/shrink/shrink-result.ts';
import { type SimulateOptions, simulatePlan } from '../simulate/simulate-plan.ts';

/**
 * The number of seeds with which each candidate plan is run. Removing part of a plan changes the random choices for the
 * rest, so one seed is not enough.
 */
const VARIANTS = 4;
/**
 * The number of seeds for the first plan, which may pass even with the recorded seed. The plan keeps only the time of
 * each operation, so an operation that followed a response at the same instant may now precede it.
 */
const FIRST_VARIANTS = 200;
const SEED_STRIDE = 7919;
const MAX_STEP_ATTEMPTS = 6000;

export class SimulatedReproducer implements Reproducer {
  tries = 0;
  readonly #anomaly: string;
  readonly #options: SimulateOptions;

  constructor(anomaly: string, signal?: AbortSignal) {
    this.#anomaly = anomaly;
    this.#options = { invariants: anomaly === 'invariant' || anomaly === 'crash' ? 1 : 0, signal };
  }

  async attempt(
    plan: ExplicitPlan,
    mayTry = (tried: number): boolean => tried < VARIANTS,
  ): Promise<ExplicitPlan | undefined> {
    for (let i = 0; mayTry(i); i++) {
      const variant = i === 0 ? plan : { ...plan, seed: plan.seed + i * SEED_STRIDE };
      this.tries++;
      // A short simulation never yields, so no signal would be handled until the search ends.
      await setImmediate();
      // The variants run sequentially because the first failure is enough.
      const { verdict } = await simulatePlan(variant, this.#options);
      if (verdict.valid === false && verdict.anomalies.some(({ type }) => type === this.#anomaly))
        return variant;
    }
    return undefined;
  }

  /** Searches longer than `attempt` does, because nothing can be shrunk until some seed fails. */
  attemptFirst(plan: ExplicitPlan, isOver: () => boolean): Promise<ExplicitPlan | undefined> {
    return this.attempt(plan, (tried) => tried < VARIANTS || (tried < FIRST_VARIANTS && !isOver()));
  }

  async present(
    plan: ExplicitPlan,
    into: RunDirectory,
    attempts: BestEffort,
  ): Promise<Presentation> {
    const write = (file: string, text: string): Promise<void> =>
      attempts.try(`writing ${file}`, () => writeAtomically(file, [text]));
    const events: TraceEvent[] = [];
    const run = await simulatePlan(plan, {
      ...this.#options,
      record: true,
      trace: (event) => events.push(event),
    });
    await write(into.history, historyText(run.history));
    await write(into.trace, toJsonLines(events));
    const steps = shrinkSteps(plan.protocol, run, {
      maxTries: MAX_STEP_ATTEMPTS,
      header: run.history.header,
    });
    const { verdict } = run;
    const anomaly = verdict.valid === false ? verdict.anomalies[0] : undefined;
    const explanation = steps?.failure.message ?? anomaly?.why ?? '';
    const options = { title: formatTitle(plan.protocol, plan.bugs), notes: [explanation] };
    const diagrams =
      steps === undefined
        ? { text: drawText(events, options), svg: drawSvg(events, options), steps: undefined }
        : renderSteps(steps);
    const files = { text: join(into.dir, 'diagram.txt'), svg: join(into.dir, 'diagram.svg') };
    await write(files.text, diagrams.text);
    await write(files.svg, diagrams.svg);
    const stepFile = join(into.dir, 'steps.txt');
    if (diagrams.steps !== undefined) await write(stepFile, diagrams.steps);
    return {
      reproduction: { failures: 1, tries: 1 },
      steps: steps === undefined ? null : { before: run.steps.length, after: steps.steps.length },
      why: explanation,
      ...(steps !== undefined && { page: await pageLink(scheduleScene(toRunText(steps))) }),
      diagram: diagrams.text,
      files: {
        plan: into.plan,
        history: into.history,
        ...files,
        ...(diagrams.steps !== undefined && { steps: stepFile }),
      },
    };
  }
}

function toRunText({ protocol, config, steps }: ShrunkSteps): RunText {
  return { protocol: protocol.name, config: { revision: protocol.revision, ...config }, steps };
}

/** Formats the history as the recorder would write it. */
function historyText({ header, events, nemesis, final = [] }: History): string {
  const sortedEvents = [...events, ...nemesis, ...final].toSorted((a, b) => a.index - b.index);
  return toJsonLines([header, ...sortedEvents]);
}

function toJsonLines(documents: readonly unknown[]): string {
  return documents.map((document) => `${JSON.stringify(document)}\n`).join('');
}
