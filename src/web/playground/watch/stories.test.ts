/** The stories run the current revision of each protocol, so a new default may require another seed. */
import { expect, test } from 'vitest';
import { parseScene } from '../../../kv/scene/scene.ts';
import { Stage } from '../../../kv/scene/stage.ts';
import { BUG_SCENE_NODES, BUG_SCENES } from './bug-scenes.ts';
import { STORIES } from './stories.ts';

test.each(STORIES)('$about reaches its violation at step $wrong', ({ scene, wrong }) => {
  const stage = new Stage(parseScene(scene));
  stage.reach(wrong + 1);
  expect(stage.anomaly?.frame).toBe(wrong);
});

test.each(
  Object.entries(BUG_SCENES).flatMap(([protocol, bugs]) =>
    Object.entries(bugs).map(([bug, example]) => ({ protocol, bug, ...example })),
  ),
)('$bug of $protocol causes the violation at step $wrong', ({ protocol, bug, seed, wrong }) => {
  const frames = [[bug], []].map((bugs) => {
    const stage = new Stage({ protocol, nodes: BUG_SCENE_NODES, seed, bugs, acts: [] });
    stage.reach(wrong + 1);
    return stage.anomaly?.frame;
  });
  expect(frames).toEqual([wrong, undefined]);
});
