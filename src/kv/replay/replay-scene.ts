/** Implements `hermes replay SCENE`, which plays a playground scene in the terminal, given its link or its text. */
import { playScene } from '../scene/play-scene.ts';
import { formatScene, parseScene, type Scene } from '../scene/scene.ts';
import { drawText } from '../../base/diagram/draw-text.ts';
import { pageLink } from '../scene/page-text.ts';
import { packScene, unpackScene } from '../scene/scene-link.ts';

/** The maximum number of steps to play. A scene without an anomaly by then counts as valid. */
const MOST_STEPS = 400;
/** The number of steps to draw for a valid scene. */
const DRAWN = 30;

export interface ReplayedScene {
  readonly scene: string;
  /** Whether all client responses were correct. */
  readonly valid: boolean;
  /** The step that exposed the anomaly, or else the last step played. */
  readonly step: number;
  readonly why: string | null;
  readonly diagram: string;
  /** The URL that plays the scene in a browser. */
  readonly page: string;
}

/** Reports whether the text is a scene rather than the name of a run. */
export function isScene(text: string): boolean {
  return /(^|#)(protocol|run|told|z)=/.test(text);
}

/** Throws a `UserError` if the text is not a valid scene. */
export async function replayScene(text: string): Promise<ReplayedScene> {
  const scene = parseScene(await unpackScene(text.slice(text.indexOf('#') + 1)));
  const stage = playScene(scene);
  while (stage.wrong === undefined && !stage.over && stage.frames.length < MOST_STEPS)
    stage.reach(stage.frames.length + 1);
  const { wrong } = stage;
  const step = wrong?.frame ?? stage.frames.length - 1;
  const shown = stage.frames.slice(0, wrong === undefined ? DRAWN : step + 1);
  const events = shown.flatMap((frame) => frame.events);
  const written = await packScene(formatScene(scene));
  const { told } = scene;
  const notes = wrong === undefined ? [] : [wrong.why];
  const diagram = drawText(events, {
    title: told?.title ?? titleOf(scene),
    notes,
    ...(told !== undefined && { clock: 'steps' }),
  });
  return {
    scene: written,
    valid: wrong === undefined,
    step,
    why: wrong?.why ?? null,
    diagram,
    page: await pageLink(scene),
  };
}

function titleOf({ protocol, mode, bugs, nodes, seed }: Scene): string {
  const planted = bugs.length === 0 ? '' : ` with ${bugs.join(', ')}`;
  const way = mode === undefined ? '' : `, ${mode} reads`;
  return `${protocol}${planted}, ${nodes} nodes${way}, seed ${seed}`;
}
