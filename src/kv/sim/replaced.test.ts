/** A node that is replaced while it is down must discover this when it restarts, and be able to rejoin. */
import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { type Protocol, scaledTiming } from '../protocols/protocol.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { Driver } from './driver.ts';
import { RELIABLE_LINK } from './network.case.ts';
import { Network } from './network.ts';
import { World } from './world.ts';

const SECOND = 1e6;

test.each(['raft', 'paxos', 'zab'])('%s', (name) => {
  const protocol = loadProtocol(name) as Protocol;
  const config = { nodes: 4, acceptors: 3, seed: 1, bugs: [], options: {} };
  const world = new World(protocol, {
    ...config,
    timing: scaledTiming(protocol),
    keys: ['register'],
  });
  const network = new Network(4, RELIABLE_LINK, random(1));
  const driver = new Driver(world, network);
  const go = (seconds: number): unknown[] => {
    driver.run(world.atUs + seconds * SECOND, () => false);
    return world.hosts.map(({ id, up, state }) =>
      up ? protocol.machine.status(state, world.nowUs(id)).state : 'down',
    );
  };
  expect(go(3)).toEqual(['serving', 'serving', 'serving', 'not-member']);
  world.crash(2);
  go(6);
  world.admin(3, ['JOIN']);
  expect(go(5)).toEqual(['serving', 'serving', 'down', 'serving']);
  world.restart(2);
  expect(go(5)).toEqual(['serving', 'serving', 'left', 'serving']);
  world.admin(2, ['JOIN']);
  expect(go(5)).toEqual(['serving', 'serving', 'serving', 'serving']);
});
