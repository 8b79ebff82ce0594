/** Runs `hermes explore` with parsed flags, prints the result and writes its files. */
import { renderDot } from '../../kv/explore/dot.ts';
import { explore } from '../../kv/explore/explore.ts';
import { Space } from '../../kv/explore/space.ts';
import { checkOutput } from '../../history/check-output.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import type { Model } from '../../kv/protocols/model/model.ts';
import { exploreDocument, exploreProgress, exploreText } from '../../report/explore-text.ts';
import { parseMemoryMb } from '../../report/memory-flag.ts';
import { BestEffort } from '../../runner/run/best-effort.ts';
import { pageLink } from '../../kv/scene/page-text.ts';
import { sceneOfPath } from '../../kv/replay/trace-scene.ts';
import { listenToSignals } from '../fuzz/signals.ts';
import { toExploreOptions, resolveModel } from './explore-flags.ts';
import type { ExploreFlags } from './flags.ts';
import { parsePath, walkInteractively } from './interactive-walk.ts';

export interface ExploreView {
  /** The command that repeats the exploration. */
  readonly again: string;
  readonly quiet: boolean;
  readonly print: (line: string) => void;
  readonly note: (line: string) => void;
  /** Prints a line of progress. */
  readonly progress: (line: string) => void;
}

export interface ExploreResult {
  readonly valid: boolean | 'unknown';
  readonly document: object;
}

/** Explores the model, or steps through it interactively. The first Ctrl-C stops with a partial result. */
export async function runExploreSession(
  flags: ExploreFlags,
  view: ExploreView,
): Promise<ExploreResult> {
  const { model, about } = resolveModel(flags);
  const options = toExploreOptions(flags, parseMemoryMb(flags['check-memory']));
  if (flags.step === true) return walk(model, flags.path, view);
  const { again, print, note, progress, quiet } = view;
  const { dot } = flags;
  checkOutput(dot, 'dot');
  const signals = listenToSignals(() => undefined);
  const exploration = await explore(model, {
    ...options,
    signal: AbortSignal.any([signals.interrupt, signals.abort]),
    onProgress: (search, seconds) => progress(exploreProgress(search, seconds)),
  }).finally(() => signals[Symbol.dispose]());
  const { counterexample } = exploration;
  const context = { about, again };
  const page =
    counterexample && (await pageLink(sceneOfPath(model.protocol.name, context, counterexample)));
  if (!quiet) print(exploreText(exploration, context));
  if (!quiet && page !== undefined) print(`page  ${page}`);
  if (dot !== undefined) {
    const attempts = new BestEffort();
    await attempts.try(`writing ${dot}`, () =>
      writeAtomically(dot, [renderDot(exploration.search)]),
    );
    for (const failed of attempts.failed) note(`warning: ${failed}`);
  }
  const document = {
    ...exploreDocument(exploration, context),
    ...(page !== undefined && { page }),
  };
  return { valid: exploration.valid, document };
}

async function walk(
  model: Model,
  path: string | undefined,
  { again, print, quiet }: ExploreView,
): Promise<ExploreResult> {
  const walker = await walkInteractively(new Space(model), {
    path: parsePath(path),
    again: again.replace(/ --step\b/, '').replace(/ --path[ =]\S+/, ''),
    print: quiet ? () => undefined : print,
    ask: (prompt) => process.stderr.write(prompt),
    input: quiet ? Object.assign(process.stdin, { isTTY: false }) : process.stdin,
  });
  const violation = walker.violation();
  const document = { path: walker.path, state: walker.state(), steps: walker.steps(), violation };
  return { valid: violation === undefined, document };
}
