import { expect, test } from 'vitest';
import type { Project } from './project.ts';
import { nameAnonymousVolumes, selectUpgraded } from './upgrade.ts';

const project: Project = {
  name: 'shop',
  services: {
    db1: { image: 'registry:5000/postgres:15', volumes: [{ type: 'volume', target: '/data' }] },
    db2: { image: 'registry:5000/postgres@sha256:00' },
    cache: { image: 'docker.io/library/redis' },
  },
};
const select = (to: string, aimed = ['db1', 'db2', 'cache']) =>
  selectUpgraded(project, { aimed }, to);

test('selects the services whose image differs only in its tag', () => {
  expect(select('registry:5000/postgres:16').nodes).toEqual(['db1', 'db2']);
  expect(select('redis:8')).toEqual({ nodes: ['cache'], from: 'docker.io/library/redis' });
});

test('needs --aim to choose between unrelated images', () => {
  expect(() => select('valkey:9')).toThrow('cannot tell which ones');
  expect(select('valkey:9', ['cache']).nodes).toEqual(['cache']);
});

test('gives each anonymous volume a name and labels, also if the image declares it', () => {
  const mount = (Name: string, Destination: string) => ({
    Type: 'volume',
    Source: '',
    RW: true,
    Name,
    Destination,
  });
  const named = [mount('shop_logs', '/logs')];
  expect(nameAnonymousVolumes(project, new Map([['db1', named]]), {})).toBeUndefined();
  const mounts = [...named, mount('a'.repeat(64), '/data'), mount('b'.repeat(64), '/declared')];
  const { services, volumes = {} } = nameAnonymousVolumes(project, new Map([['db1', mounts]]), {
    id: '1',
  })!;
  expect(
    services['db1']?.volumes?.map(({ source = '', target }) => [target, volumes[source]]),
  ).toEqual([
    ['/data', { labels: { id: '1' } }],
    ['/declared', { labels: { id: '1' } }],
  ]);
});
