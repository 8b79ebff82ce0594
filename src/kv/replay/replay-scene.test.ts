/** Checks that playground links can be replayed in the terminal, including links to recorded traces. */
import { expect, test } from 'vitest';
import { formatScene, parseScene, scheduleScene } from '../scene/scene.ts';
import { parseRun } from '../sim/run-text.ts';
import { packScene, unpackScene } from '../scene/scene-link.ts';
import { runNamedTrace } from './named-trace.ts';
import { isScene, replayScene } from './replay-scene.ts';
import { sceneOfTrace } from './trace-scene.ts';

test('round-trips a finding through its link and fails at its last violated invariant', async () => {
  const scene = sceneOfTrace(await runNamedTrace('G3', { rules: 'published' }));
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

test('replays a schedule as a scene that ends at the anomalous response', async () => {
  const run = parseRun(`world ${JSON.stringify(WORLD)}
1 @1 request n1 c0 write k0 1
2 @2 deliver 1>n2
3 @3 deliver 2>n1
4 @4 request n3 c1 read k0`);
  const text = formatScene(scheduleScene(run));
  expect(parseScene(text).run).toEqual(run);
  expect(await replayScene(text)).toMatchObject({ valid: false, step: 4 });
});

/** n1 commits with one acknowledgement missing, so n3 has not seen the write when it completes. */
const WORLD = {
  protocol: 'hermes-fixed',
  nodes: 3,
  timing: {},
  options: {},
  bugs: ['commit-before-all-acks'],
  seed: null,
  keys: ['register'],
};

test('does not mistake run names for scenes', () => {
  expect(['G3', '7', 'histories/rmw/latest'].filter(isScene)).toEqual([]);
});
