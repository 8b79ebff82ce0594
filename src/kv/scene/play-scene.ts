import type { Played } from './played.ts';
import { protocolNamed } from './protocol-named.ts';
import type { Scene } from './scene.ts';
import { Stage } from './stage.ts';
import { ToldStage } from './told.ts';

/**
 * Starts playing a scene. `before` is an earlier playback whose first `same` frames are identical and need no checking.
 */
export function playScene(
  scene: Scene,
  before?: { readonly stage: Played; readonly same: number },
): Played {
  return scene.told === undefined
    ? new Stage(scene, before)
    : new ToldStage(scene, protocolNamed(scene.protocol), scene.told);
}
