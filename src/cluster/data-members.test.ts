import { expect, test } from 'vitest';
import { ClusterSystem } from './cluster-system.ts';
import type { SystemEvent } from './system.ts';
import { LoginError } from './target/login-error.ts';
import type { NodeInfo } from './target/node-info.ts';

/** The listening ports. db3 is still receiving its first state transfer. */
const PORTS: Record<string, number[]> = {
  proxy: [6033],
  db1: [3306, 4567],
  db2: [3306, 4567],
  db3: [4444, 4567],
  arbitrator: [4567],
  billing: [3306],
};

/** Returns a project in which `--address` names one service, and the errors of its members, which a test may change. */
function createProject(name: string, port: number) {
  const errors = new Map([
    ['db3', new Error('db3 is joining')],
    ['arbitrator', new Error('connection refused')],
    ['billing', new LoginError('access denied')],
  ]);
  const asked = new Set<string>();
  const settled = async (nodes: readonly NodeInfo[]): Promise<void> => {
    for (const { name, service } of nodes) {
      asked.add(`${service?.host}:${service?.port}`);
      if (errors.has(name)) throw errors.get(name) as Error;
    }
  };
  const groups = [['db1', 'db2', 'db3', 'arbitrator'], ['billing']];
  const nodes = Object.keys(PORTS).map((name) => ({ name, state: 'up' }));
  const call = async (method: string, { node }: { node: string }) =>
    method === 'describe'
      ? { nodes, layout: { groups, data: groups.flat() } }
      : PORTS[node]?.map((port) => `LISTEN 0 80 0.0.0.0:${port} 0.0.0.0:*`).join('\n');
  const system = new ClusterSystem({
    client: { name: 'r', closed: new Promise(() => {}), call },
    target: { settled },
    infos: [{ name, run: 'r', service: { host: name, port } }],
  } as never);
  return { system, errors, asked };
}

test.each([
  ['db1', 3306],
  ['proxy', 6033],
])('behind %s, the system has settled once every member that responds has', async (name, port) => {
  const { system, errors, asked } = createProject(name, port);
  const events: SystemEvent[] = [];
  system.onEvent((event) => events.push(event));
  const settle = () => new Promise((resolve) => system.settled?.(50, resolve));
  setTimeout(() => errors.delete('db3'), 10);
  await system.includeDataMembers(400);
  expect([...asked].filter((address) => address.startsWith('db3'))).toEqual(['db3:3306']);
  expect(events).toEqual([{ type: 'note', text: expect.stringContaining('arbitrator, billing') }]);
  expect(await settle()).toBeUndefined();
  errors.set('db3', new Error('db3 is joining'));
  expect(await settle()).toContain('db3 is joining');
});

test('a member is not skipped while an addressed node is still a donor', async () => {
  const { system, errors } = createProject('db1', 3306);
  errors.set('db1', new Error('db1 is a donor')).delete('arbitrator');
  setTimeout(() => errors.delete('db1') && errors.delete('db3'), 600);
  await system.includeDataMembers(400);
  errors.set('db3', new Error('db3 is joining'));
  expect(await new Promise((resolve) => system.settled?.(50, resolve))).toContain('db3 is joining');
});
