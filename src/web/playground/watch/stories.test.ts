/** The stories run the current revision of each protocol, so a new default may require another seed. */
import { expect, test } from 'vitest';
import { parseScene } from '../../../kv/scene/scene.ts';
import { Stage } from '../../../kv/scene/stage.ts';
import { STORIES } from './stories.ts';

test.each(STORIES)('$about reaches its violation at step $wrong', ({ scene, wrong }) => {
  const stage = new Stage(parseScene(scene));
  stage.reach(wrong + 1);
  expect(stage.anomaly?.frame).toBe(wrong);
});
