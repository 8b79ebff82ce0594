/** Shrinks plans in the simulator, where failures are deterministic, and presents the smallest one step by step. */
import { join } from 'node:path';
import type { TraceEvent } from '../../base/trace-event.ts';
import { drawSvg } from '../../base/diagram/draw-svg.ts';
import { drawText } from '../../base/diagram/draw-text.ts';
import type { History } from '../../history/event.ts';
import type { RunFolder } from '../../history/store.ts';
import { writeWhole } from '../../history/write-whole.ts';
import type { Attempts } from '../../harness/runner/attempts.ts';
import type { RunText } from '../sim/show.ts';
import { sceneOf } from '../scene/scene.ts';
import { pageLink } from '../scene/page-text.ts';
import type { ExplicitPlan } from '../../harness/shrink/shrink-plan.ts';
import { filesOfSteps, type ShrunkSteps, shrinkSteps, titleOf } from './shrink-steps.ts';
import { hasAnomaly, type Shown, type Trial } from '../../harness/shrink/shrink-trial.ts';
import { type SimulateOptions, simulatePlan } from '../simulate/simulate-plan.ts';

/**
 * Removing part of a plan changes the random choices for the rest, so each candidate is also run with a few other
 * seeds.
 */
const VARIANTS = 4;
const VARIANT = 7919;
const MOST_STEP_TRIES = 6000;

export class SimulatedTrial implements Trial {
  tries = 0;
  readonly #anomaly: string;
  readonly #options: SimulateOptions;

  constructor(anomaly: string, signal?: AbortSignal) {
    this.#anomaly = anomaly;
    this.#options = { invariants: anomaly === 'invariant' || anomaly === 'crash' ? 1 : 0, signal };
  }

  async attempt(plan: ExplicitPlan): Promise<ExplicitPlan | undefined> {
    for (let i = 0; i < VARIANTS; i++) {
      const variant = i === 0 ? plan : { ...plan, seed: plan.seed + i * VARIANT };
      this.tries++;
      // The variants run sequentially because the first failure is enough.
      const { verdict } = await simulatePlan(variant, this.#options);
      if (hasAnomaly(verdict, this.#anomaly)) return variant;
    }
    return undefined;
  }

  async show(plan: ExplicitPlan, into: RunFolder, attempts: Attempts): Promise<Shown> {
    const write = (file: string, text: string): Promise<void> =>
      attempts.try(`writing ${file}`, () => writeWhole(file, [text]));
    const events: TraceEvent[] = [];
    const run = await simulatePlan(plan, {
      ...this.#options,
      record: true,
      trace: (event) => events.push(event),
    });
    await write(into.history, historyText(run.history));
    await write(into.trace, lines(events));
    const steps = shrinkSteps(plan.protocol, run, {
      maxTries: MOST_STEP_TRIES,
      header: run.history.header,
    });
    const { verdict } = run;
    const anomaly = verdict.valid === false ? verdict.anomalies[0] : undefined;
    const why = steps?.failure.message ?? anomaly?.why ?? '';
    const options = { title: titleOf(plan.protocol, plan.bugs), notes: [why] };
    const drawn =
      steps === undefined
        ? { text: drawText(events, options), svg: drawSvg(events, options), steps: undefined }
        : filesOfSteps(steps);
    const files = { text: join(into.dir, 'diagram.txt'), svg: join(into.dir, 'diagram.svg') };
    await write(files.text, drawn.text);
    await write(files.svg, drawn.svg);
    const stepFile = join(into.dir, 'steps.txt');
    if (drawn.steps !== undefined) await write(stepFile, drawn.steps);
    return {
      reproduction: { failures: 1, tries: 1 },
      steps: steps === undefined ? null : { before: run.steps.length, after: steps.steps.length },
      why,
      ...(steps !== undefined && { page: await pageLink(sceneOf(runOf(steps))) }),
      diagram: drawn.text,
      files: {
        plan: into.plan,
        history: into.history,
        ...files,
        ...(drawn.steps !== undefined && { steps: stepFile }),
      },
    };
  }
}

function runOf({ protocol, config, steps }: ShrunkSteps): RunText {
  return { protocol: protocol.name, config, steps };
}

/** Formats the history as the recorder would write it. */
function historyText({ header, events, nemesis, final = [] }: History): string {
  const all = [...events, ...nemesis, ...final].toSorted((a, b) => a.index - b.index);
  return lines([header, ...all]);
}

function lines(documents: readonly unknown[]): string {
  return documents.map((document) => `${JSON.stringify(document)}\n`).join('');
}
