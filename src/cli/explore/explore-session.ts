/** Runs `hermes explore` with parsed flags, prints the result and writes its files. */
import { dotOf } from '../../kv/explore/dot.ts';
import { explore } from '../../kv/explore/explore.ts';
import { Space } from '../../kv/explore/space.ts';
import { expectWritable, writeWhole } from '../../history/write-whole.ts';
import type { Model } from '../../kv/protocols/model/model.ts';
import { exploreDocument, exploreProgress, exploreText } from '../../report/explore-text.ts';
import { memoryMb } from '../../report/memory-flag.ts';
import { Attempts } from '../../harness/runner/attempts.ts';
import { pageLink } from '../../kv/scene/page-text.ts';
import { sceneOfPath } from '../../kv/replay/told-trace.ts';
import { listenToSignals } from '../fuzz/signals.ts';
import { exploreOptionsOf, modelOf } from './explore-flags.ts';
import type { ExploreFlags } from './flags.ts';
import { pathOf, walkInteractively } from './interactive-walk.ts';

export interface ExploreView {
  /** The command that repeats the exploration. */
  readonly again: string;
  readonly quiet: boolean;
  readonly print: (line: string) => void;
  readonly note: (line: string) => void;
  /** Prints a line of progress. */
  readonly tell: (line: string) => void;
}

export interface ExploreEnd {
  readonly valid: boolean | 'unknown';
  readonly document: object;
}

/** Explores the model, or steps through it interactively. The first Ctrl-C stops with a partial result. */
export async function exploreSession(flags: ExploreFlags, view: ExploreView): Promise<ExploreEnd> {
  const { model, about } = modelOf(flags);
  const options = exploreOptionsOf(flags, memoryMb(flags.memory));
  if (flags.step === true) return walk(model, flags.path, view);
  const { again, print, note, tell, quiet } = view;
  const { dot } = flags;
  await expectWritable(dot);
  const signals = listenToSignals(() => undefined);
  const explored = await explore(model, {
    ...options,
    signal: AbortSignal.any([signals.interrupt, signals.abort]),
    onProgress: (search, seconds) => tell(exploreProgress(search, seconds)),
  }).finally(() => signals[Symbol.dispose]());
  const { counterexample } = explored;
  const asked = { about, again };
  const page =
    counterexample && (await pageLink(sceneOfPath(model.protocol.name, asked, counterexample)));
  if (!quiet) print(exploreText(explored, asked));
  if (!quiet && page !== undefined) print(`page  ${page}`);
  if (dot !== undefined) {
    const attempts = new Attempts();
    await attempts.try(`writing ${dot}`, () => writeWhole(dot, [dotOf(explored.search)]));
    for (const failed of attempts.failed) note(`warning: ${failed}`);
  }
  const document = { ...exploreDocument(explored, asked), ...(page !== undefined && { page }) };
  return { valid: explored.valid, document };
}

async function walk(
  model: Model,
  path: string | undefined,
  { again, print, quiet }: ExploreView,
): Promise<ExploreEnd> {
  const by = await walkInteractively(new Space(model), {
    path: pathOf(path),
    again: again.replace(/ --step\b/, '').replace(/ --path[ =]\S+/, ''),
    print: quiet ? () => undefined : print,
    ask: (prompt) => process.stderr.write(prompt),
    input: quiet ? Object.assign(process.stdin, { isTTY: false }) : process.stdin,
  });
  const violation = by.violation();
  const document = { path: by.path, state: by.state(), steps: by.steps(), violation };
  return { valid: violation === undefined, document };
}
