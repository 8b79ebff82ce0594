/** Puts a scene on its stage. */
import type { Played } from './played.ts';
import { protocolNamed } from './protocol-named.ts';
import type { Scene } from './scene.ts';
import { Stage } from './stage.ts';
import { ToldStage } from './told.ts';

/** `before`: a stage whose first `same` frames are those of this one, too, so that they need not be judged again. */
export function playScene(
  scene: Scene,
  before?: { readonly stage: Played; readonly same: number },
): Played {
  return scene.told === undefined
    ? new Stage(scene, before)
    : new ToldStage(scene, protocolNamed(scene.protocol), scene.told);
}
