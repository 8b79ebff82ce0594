/** Implements `hermes replay` for a recipe. */
import { plural } from '../../base/format.ts';
import { UserError } from '../../base/user-error.ts';
import { worst } from '../../checkers/verdict.ts';
import type { StoredRecipe } from '../../search/diagnosis/recipe-files.ts';
import { locateFiles } from '../../search/replay/locate-files.ts';
import { repeatRecipe, type Repetition } from '../../search/replay/repeat-recipe.ts';
import { translateServerSettings } from '../../search/replay/translate-server-settings.ts';
import type { Recipe } from '../../search/diagnosis/recipe.ts';
import { type Knobs, readServerSettings } from '../../runner/plan/plan-server-settings.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { TestSetup } from '../../runner/setup/test-setup.ts';
import { freshSeed } from '../../runner/fuzz-batch.ts';
import { requireReplayable } from '../../extensions/restore-request.ts';
import { restoreSetup } from '../../extensions/extensions.ts';
import { checkStoreWritable } from '../../history/store.ts';
import { runFigure } from '../../report/charts/throughput-figure.ts';
import { pageOfRun } from '../../report/html/run-page.ts';
import { singleLine } from '../../report/hunt/safe-lines.ts';
import {
  compareRepetitions,
  formatRepetition,
  toRepetitionDocument,
} from '../../report/repetition-text.ts';
import { formatKnown } from '../../report/known-text.ts';
import { formatRunLine } from '../../report/run-text.ts';
import { listenToSignals } from '../fuzz/signals.ts';
import type { Replayed, ReplayOptions } from './replay-options.ts';

const DEFAULT_TRIES = 5;

export async function replayRecipe(
  { recipe, report }: StoredRecipe,
  options: ReplayOptions,
): Promise<Replayed> {
  const { store, print, tries = DEFAULT_TRIES } = options;
  const note = (line: string): void =>
    options.silent ? undefined : options.note(singleLine(line));
  requireReplayable(recipe.plan, options.target);
  checkStoreWritable(store);
  const { plan: located, notes } = await locateFiles(recipe.plan, options.target);
  notes.forEach(note);
  // Preparing both builds now reports a missing one before the first run starts.
  const setups: TestSetup[] = [];
  for (const plan of listPlans(located, options.against))
    setups.push(await restoreSetup(plan, options.target, options.yes));
  using signals = listenToSignals(() => options.note('stopping: checking the history so far'));
  const seed = freshSeed();
  const repetitions: Repetition[] = [];
  for (const setup of setups) {
    if (signals.interrupt.aborted) break;
    const build = setups.length > 1 ? ` on ${setup.context.build?.path}` : '';
    note(
      `repeating "${report.title}"${build}: up to ${plural(tries, 'run')} of ${recipe.plan.timeLimitMs / 1000} s`,
    );
    const adapted = adaptRecipe(recipe, setup);
    if (adapted !== recipe)
      note(`  the settings on this build are: ${adapted.knobs.join(' ') || 'the defaults'}`);
    const repetition = await repeatRecipe(setup, adapted, {
      tries,
      seed,
      store,
      knownSignatures: options.knownSignatures,
      draw: runFigure,
      page: pageOfRun,
      interrupt: signals.interrupt,
      abort: signals.abort,
      onRun: (run, trial) =>
        note(
          trial.outcome === 'inconclusive' && run.verdict.valid !== false
            ? `  seed ${run.plan.seed}   ? inconclusive   ${trial.why}`
            : `  ${formatRunLine(run)}`,
        ),
    });
    repetitions.push(repetition);
    print(formatRepetition(repetition, report, options));
    for (const line of formatKnown(repetition.runs.map(({ results }) => results))) print(line);
  }
  const documents = repetitions.map((each) => toRepetitionDocument(each, report));
  if (setups.length === 1)
    return { valid: worst(repetitions), document: { ...documents[0], notes } };
  print(`\n${compareRepetitions(repetitions)}`);
  const valid = worst(
    repetitions.length < setups.length ? [...repetitions, { valid: 'unknown' }] : repetitions,
  );
  return { valid, document: { valid, builds: documents, notes } };
}

function adaptRecipe(recipe: Recipe, { context: { subject, build } }: TestSetup): Recipe {
  const listServerSettings = (version: string | undefined): Knobs =>
    readServerSettings(subject.target, version);
  return translateServerSettings(
    recipe,
    listServerSettings(recipe.plan.build?.version),
    listServerSettings(build?.version),
  );
}

function listPlans(plan: Plan, against: string | undefined): Plan[] {
  if (against === undefined) return [plan];
  if (plan.build !== undefined) return [plan, { ...plan, build: { ...plan.build, path: against } }];
  throw new UserError(
    '--against replaces a server executable or image, but this recipe names none.',
    'Replay it without --against before and after your change, because it always uses the current files.',
  );
}
