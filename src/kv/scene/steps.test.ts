/** Scene links refer to steps by number, so links from the first release must keep their meaning. */
import { expect, test } from 'vitest';
import { parseScene } from './scene.ts';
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
