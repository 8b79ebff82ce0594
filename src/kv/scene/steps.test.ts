/** Scene links refer to steps by number, so links from the first release must keep their meaning. */
import { expect, test } from 'vitest';
import { getProtocol } from './get-protocol.ts';
import { formatScene, parseScene } from './scene.ts';
import { Stage } from './stage.ts';

test.each([
  ['hermes', 235625, 317115],
  ['abd', 16461, 74804],
  ['craq', 237173, 431463],
  ['raft', 74841, 157967],
  ['paxos', 77981, 148576],
  ['zab', 153242, 207480],
])('%s keeps the times of steps 20 and 100', (protocol, twentieth, hundredth) => {
  const stage = new Stage(parseScene(`protocol=${protocol}&nodes=3&seed=1`));
  stage.reach(101);
  expect([stage.frames[20]?.at, stage.frames[100]?.at]).toEqual([twentieth, hundredth]);
});

test('a new link names the current revision, and an old link keeps the first', () => {
  const old = parseScene('protocol=hermes&nodes=3&seed=1');
  const scene = { ...old, revision: undefined };
  const linked = parseScene(formatScene(scene));
  expect(parseScene(formatScene(old)).revision).toBe(1);
  expect(linked.revision).toBe(getProtocol('hermes').revision);
  const [oldTimes, times, linkedTimes] = [old, scene, linked].map((each) => {
    const stage = new Stage(each);
    stage.reach(101);
    return stage.frames.map(({ at }) => at);
  });
  expect(linkedTimes).toEqual(times);
  expect(times).not.toEqual(oldTimes);
});
