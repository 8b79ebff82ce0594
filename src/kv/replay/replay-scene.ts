/** `hermes replay SCENE`: what the page for browsers plays, in a terminal. A scene is the link to it, or its text. */
import { playScene } from '../scene/play-scene.ts';
import { formatScene, parseScene, type Scene } from '../scene/scene.ts';
import { drawText } from '../../base/diagram/draw-text.ts';
import { pageLink } from '../scene/page-text.ts';
import { packScene, unpackScene } from '../scene/scene-link.ts';

/** Steps to play at most. A scene in which nothing went wrong by then counts as right. */
const MOST_STEPS = 400;
/** Steps to draw of a scene that is right. */
const DRAWN = 30;

export interface ReplayedScene {
  readonly scene: string;
  /** False: a client got a wrong answer. */
  readonly valid: boolean;
  /** The step that showed it, or the last one that was looked at. */
  readonly step: number;
  readonly why: string | null;
  readonly diagram: string;
  /** Address that plays it in a browser. */
  readonly page: string;
}

/** True: the text is a scene, not the name of a run. */
export function isScene(text: string): boolean {
  return /(^|#)(protocol|run|told|z)=/.test(text);
}

/** Throws a `UserError` for a text that is no scene. */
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
