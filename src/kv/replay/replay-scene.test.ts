/** Links to the page open in the terminal: stories that were found elsewhere, too. */
import { expect, test } from 'vitest';
import { formatScene, parseScene, sceneOf } from '../scene/scene.ts';
import { parseRun } from '../sim/show.ts';
import { packScene, unpackScene } from '../scene/scene-link.ts';
import { namedTrace } from './named-trace.ts';
import { isScene, replayScene } from './replay-scene.ts';
import { sceneOfTrace } from './told-trace.ts';

test('a finding goes through its link, and is wrong at its last broken rule', async () => {
  const scene = sceneOfTrace(await namedTrace('G3', { rules: 'published' }));
  const text = formatScene(scene as NonNullable<typeof scene>);
  const packed = await packScene(text);
  expect(packed).toMatch(/^z=[\w-]+$/);
  expect(packed.length).toBeLessThan(text.length / 3);
  expect(await unpackScene(packed)).toBe(text);
  const replayed = await replayScene(`file:///page.html#${packed}`);
  expect(replayed).toMatchObject({ valid: false, step: 12, scene: packed });
  expect(replayed.why).toContain('took effect between');
  expect(replayed.diagram).toContain('append r');
});

test('a list of steps is a scene, and ends where clients saw it', async () => {
  const run = parseRun(`world ${JSON.stringify(WORLD)}
1 @1 request n1 c0 write k0 1
2 @2 deliver 1>n2
3 @3 deliver 2>n1
4 @4 request n3 c1 read k0`);
  const text = formatScene(sceneOf(run));
  expect(parseScene(text).run).toEqual(run);
  expect(await replayScene(text)).toMatchObject({ valid: false, step: 4 });
});

/** n1 needs an acknowledgement too few: n3 has not heard of the write when it is done. */
const WORLD = {
  protocol: 'hermes-fixed',
  nodes: 3,
  timing: {},
  options: {},
  bugs: ['commit-before-all-acks'],
  seed: null,
  keys: ['register'],
};

test('names of runs are no scenes', () => {
  expect(['G3', '7', 'histories/rmw/latest'].filter(isScene)).toEqual([]);
});
