/** The forms of `hermes replay` that step through state machines and start no cluster. */
import { drawText } from '../../base/diagram/draw-text.ts';
import { runNamedTrace } from '../../kv/replay/named-trace.ts';
import { replayScene } from '../../kv/replay/replay-scene.ts';
import { formatTraceReplay, replayTrace } from '../../kv/replay/replay-trace.ts';
import { sceneOfTrace } from '../../kv/replay/trace-scene.ts';
import { pageLink } from '../../kv/scene/page-text.ts';
import type { Replayed, ReplayOptions } from './replay-options.ts';

/** Replays a playground link. */
export async function replayLink(link: string, { print }: ReplayOptions): Promise<Replayed> {
  const replayed = await replayScene(link);
  const { valid, step } = replayed;
  print(replayed.diagram.trimEnd());
  print(valid ? `✔ all responses in ${step} steps are correct` : `✘ violation at step ${step}`);
  print(`page  ${replayed.page}`);
  return { valid, document: replayed };
}

/** Replays the steps that `hermes fuzz --trace` recorded. */
export async function replayRecordedSteps({ run, store, print }: ReplayOptions): Promise<Replayed> {
  const replayed = await replayTrace(run, store);
  print(formatTraceReplay(replayed));
  return { valid: replayed.steps === 0 ? 'unknown' : replayed.valid, document: replayed };
}

/** A named trace is a demonstration, so its violations do not affect the exit code. */
export async function replayNamedTrace(
  name: string,
  { rules = 'ours', print }: ReplayOptions,
): Promise<Replayed> {
  const trace = await runNamedTrace(name, { rules });
  const violations = trace.broken.map(({ invariant, message }) => `${invariant}: ${message}`);
  const title = `${trace.name}, ${rules === 'ours' ? 'corrected rules' : 'published rules'}: ${trace.about}`;
  print(drawText(trace.events, { clock: 'steps', title, notes: violations }).trimEnd());
  const scene = sceneOfTrace(trace);
  if (scene === undefined) return { valid: true, document: trace };
  const page = await pageLink(scene);
  print(`page  ${page}`);
  return { valid: true, document: { ...trace, page } };
}
